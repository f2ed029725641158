public import LoopbackServer

/// An API whose server and document are at odds. The document marks where.
public enum ProbedAPI {
    public static let document = #"""
        openapi: 3.1.0
        info: {title: Orders, version: "1"}
        servers: [{url: /api}]
        security: []
        paths:
          /orders:
            get:
              responses:
                "200": #! api.probe.body
                  description: Orders.
                  content: {application/json: {schema: {$ref: "#/components/schemas/Page"}}}
            post:
              requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
              responses:
                "201": {description: The order.}
          /orders/{order_id}:
            get:
              parameters: [{name: order_id, in: path, required: true, schema: {type: string}}]
              responses:
                "200": {description: One., content: {application/json: {schema: {$ref: "#/components/schemas/Order"}}}}
          /reports:
            get: #! api.probe.server-error
              responses: {default: {description: Anything.}}
          /old:
            get: #! api.probe.absent
              responses: {"200": {description: Gone by now.}}
          /export:
            get:
              responses:
                "200": {description: A, content: {application/json: {schema: {type: object}}}} #! api.probe.media-type
          /me:
            get: #! api.probe.undescribed-security
              responses: {"200": {description: Who asks.}}
          /admin:
            get: #! api.probe.unprotected
              security: [{key: []}]
              responses: {"200": {description: Everything.}}
          /moved:
            get: #! api.probe.status
              responses: {"200": {description: Here.}}
          /search:
            get:
              parameters:
                - {name: q, in: query, required: true, schema: {type: string}, example: "a & b"}
                - {name: day, in: query, schema: {type: string}}
              responses: {2XX: {description: Found.}}
          /coded/{code}:
            get:
              parameters: [{name: code, in: path, required: true, schema: {type: string, pattern: "^X[0-9]{7}$"}}]
              responses: {"200": {description: Never asked.}}
        components:
          securitySchemes: {key: {type: apiKey, in: header, name: X-Key}}
          schemas:
            Page:
              type: object
              required: [items]
              properties: {items: {type: array, items: {$ref: "#/components/schemas/Order"}}}
            Order:
              type: object
              required: [id, total]
              properties: {id: {type: string, readOnly: true}, total: {type: number, minimum: 3}}
        """#

    /// A server that keeps to the document in some places only.
    public static func serve(_ seen: Journal<String> = Journal()) throws -> LoopbackServer {
        try LoopbackServer { connection, request in
            seen.add("\(request.method) \(request.target)\(request.text)")
            let json = ["Content-Type: application/json; charset=utf-8"]
            switch request.target {
            case "/openapi.yaml":
                try connection.respond(200, headers: ["Content-Type: application/yaml"], document)
            case "/api/orders" where request.method == "POST": try connection.respond(201)
            case "/api/orders":
                try connection.respond(
                    200, headers: json, #"{"items": [{"id": "A/1", "total": 5}, {"id": 2, "total": 5}]}"#)
            case "/api/orders/A%2F1": try connection.respond(200, headers: json, #"{"id": "A/1", "total": 5}"#)
            case "/api/reports": try connection.respond(500)
            case "/api/export": try connection.respond(200, headers: ["Content-Type: text/csv"], "a,b")
            case "/api/me": try connection.respond(401)
            case "/api/admin", "/api/search?q=a%20%26%20b": try connection.respond(200)
            case "/api/moved": try connection.respond(302, headers: ["Location: /elsewhere"])
            default: try connection.respond(404)
            }
            return .keep
        }
    }
}
