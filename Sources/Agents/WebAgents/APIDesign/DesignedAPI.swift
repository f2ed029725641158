import JSON

/// An OpenAPI document for a list of resources: each can be listed in pages, created, read, replaced and deleted.
///
/// Errors are problems (RFC 9457), credentials a bearer token, and everything that a client sends has a limit.
struct DesignedAPI {
    let title: String
    /// The URL before the paths.
    let server: String
    let resources: [ResourceRequirement]

    var document: JSONValue {
        let schemas = resources.flatMap(schemas) + [(name: "Problem", value: Self.problemSchema)]
        let responses = Self.problems.map { (name: $0.name, value: Self.problem($0.description)) }
        return [
            "openapi": "3.1.0",
            "info": ["title": .string(title), "version": "1.0.0"],
            "servers": [["url": .string(server)]],
            "security": [["bearer": []]],
            "tags": .array(resources.map { ["name": .string($0.title)] }),
            "paths": JSONValue(pairs: resources.flatMap(paths)),
            "components": [
                "securitySchemes": ["bearer": ["type": "http", "scheme": "bearer"]],
                "parameters": Self.pageParameters,
                "responses": JSONValue(pairs: responses),
                "schemas": JSONValue(pairs: schemas),
            ],
        ]
    }

    // MARK: Paths

    private func paths(of resource: ResourceRequirement) -> [(name: String, value: JSONValue)] {
        let (one, many) = (resource.one.joined(separator: " "), resource.many.joined(separator: " "))
        let (type, types) = (resource.typeName, ResourceWords.pascal(resource.many))
        let article = ResourceWords.article(one)
        let body: JSONValue = ["required": true, "content": Self.json(type)]
        let found: JSONValue = ["description": "The \(one).", "content": Self.json(type)]
        let path = "/\(resource.many.joined(separator: "-"))"
        // Where one and many have the same name, the verbs still tell the operations apart.
        func operation(
            _ verb: String, _ noun: String, _ summary: String, _ parts: [(name: String, value: JSONValue)],
            _ answers: [(name: String, value: JSONValue)], errors: [String]
        ) -> JSONValue {
            let refused = Self.problems.filter { errors.contains($0.status) }.map { problem in
                (name: problem.status, value: ["$ref": "#/components/responses/\(problem.name)"] as JSONValue)
            }
            return JSONValue(
                pairs: [
                    (name: "operationId", value: .string(verb + noun)), (name: "summary", value: .string(summary)),
                    (name: "tags", value: [.string(resource.title)]),
                ] + parts + [(name: "responses", value: JSONValue(pairs: answers + refused))])
        }
        let page: JSONValue = ["description": "A page of \(many).", "content": Self.json("\(type)List")]
        let created: JSONValue = [
            "description": "The new \(one).",
            "headers": [
                "Location": ["description": "Its URL.", "schema": ["type": "string", "format": "uri-reference"]]
            ],
            "content": Self.json(type),
        ]
        let pages: JSONValue = [
            ["$ref": "#/components/parameters/limit"], ["$ref": "#/components/parameters/cursor"],
        ]
        let id: JSONValue = [
            "name": .string(resource.idName), "in": "path", "required": true, "description": "The id of the \(one).",
            "schema": ["type": "string", "format": "uuid"],
        ]
        return [
            (
                path,
                [
                    "get": operation(
                        "list", types, "List \(many)", [("parameters", pages)], [("200", page)],
                        errors: ["401", "422", "default"]),
                    "post": operation(
                        "create", type, "Create \(article) \(one)", [("requestBody", body)], [("201", created)],
                        errors: ["401", "422", "default"]),
                ]
            ),
            (
                "\(path)/{\(resource.idName)}",
                [
                    "parameters": [id],
                    "get": operation(
                        "get", type, "Get \(article) \(one)", [], [("200", found)], errors: ["401", "404", "default"]),
                    "put": operation(
                        "replace", type, "Replace \(article) \(one)", [("requestBody", body)], [("200", found)],
                        errors: ["401", "404", "422", "default"]),
                    "delete": operation(
                        "delete", type, "Delete \(article) \(one)", [], [("204", ["description": "It is gone."])],
                        errors: ["401", "404", "default"]),
                ]
            ),
        ]
    }

    private static func json(_ schema: String) -> JSONValue {
        ["application/json": ["schema": ["$ref": "#/components/schemas/\(schema)"]]]
    }

    // MARK: What all operations share

    private static let problems = [
        (status: "401", name: "Unauthorized", description: "The token is missing or no longer valid."),
        (status: "404", name: "NotFound", description: "There is none with this id."),
        (status: "422", name: "Invalid", description: "The input does not fit; the detail says where."),
        (status: "default", name: "Problem", description: "Any other problem."),
    ]

    private static func problem(_ description: String) -> JSONValue {
        [
            "description": .string(description),
            "content": ["application/problem+json": ["schema": ["$ref": "#/components/schemas/Problem"]]],
        ]
    }

    private static let problemSchema: JSONValue = [
        "type": "object", "description": "A problem (RFC 9457).", "required": ["title", "status"],
        "properties": [
            "type": ["type": "string", "format": "uri-reference", "description": "Names the kind of problem."],
            "title": ["type": "string", "description": "The kind of problem in a few words."],
            "status": ["type": "integer", "description": "The HTTP status."],
            "detail": ["type": "string", "description": "What went wrong this time."],
        ],
    ]

    private static let pageParameters: JSONValue = [
        "limit": [
            "name": "limit", "in": "query", "description": "How many to answer with at most.",
            "schema": ["type": "integer", "minimum": 1, "maximum": 100, "default": 20],
        ],
        "cursor": [
            "name": "cursor", "in": "query", "description": "The next_cursor of the page before.",
            "schema": ["type": "string", "maxLength": 200],
        ],
    ]
}
