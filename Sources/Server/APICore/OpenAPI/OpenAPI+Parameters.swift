import JSON

extension OpenAPI {
    /// What a request has beside its body.
    static func parameters(_ route: Route, _ json: inout JSONWriter) {
        for segment in route.path.split(separator: "/") where segment.hasPrefix("{") {
            let name = segment.filter { !"{*}".contains($0) }
            let schema = name == "member_id" ? Schemas.positive : Schemas.filled
            parameter(name, "path", isRequired: true, nil, schema, &json)
        }
        for item in route.query {
            parameter(item.name, "query", isRequired: item.isRequired, item.description, item.schema, &json)
        }
        for name in route.headers {
            let (description, schema) = header(name)
            parameter(name, "header", isRequired: false, description, schema, &json)
        }
    }

    private static func parameter(
        _ name: String, _ place: String, isRequired: Bool, _ description: String?, _ schema: JSONValue,
        _ json: inout JSONWriter
    ) {
        json.object { json in
            json.field("name", name)
            json.field("in", place)
            json.field("required", isRequired)
            if let description { json.field("description", description) }
            json.name("schema")
            json.value(schema)
        }
    }

    /// Those that are not ours are explained by their standards.
    private static func header(_ name: String) -> (description: String?, schema: JSONValue) {
        let limits = Schemas.limits
        switch name {
        case "Idempotency-Key":
            let key = "[!#-~]{1,\(limits.idempotencyKeyBytes)}"
            return (nil, Schemas.text(matching: "^(\(key)|\"\(key)\")$", example: "7d4f4a0e"))
        case "Last-Event-ID": return ("Offset of the last event that the client received.", Schemas.position)
        case "Prefer":
            return (
                "`wait=SECONDS`: how long the server may delay the response, at most \(limits.waitSeconds).",
                Schemas.string
            )
        case "X-Amas-Index":
            return (
                """
                Unchanged value from an earlier response of any node. The response is at least as recent as that one. \
                The value stays valid after a restore from backup.
                """,
                Schemas.position
            )
        case "X-Amas-Cache":
            return (
                "`max-age=SECONDS`: accept a cached response to the same request up to this age, at most one day.",
                Schemas.text(matching: "^max-age=[0-9]+$", example: "max-age=60")
            )
        case "X-Amas-Budget-USD":
            return ("Skip providers whose estimated cost exceeds this amount.", Schemas.dollars)
        case "X-Amas-Timeout":
            return (
                "Total timeout in seconds for all attempts. Default: \(limits.modelDefaultSeconds).",
                Schemas.whole(1...Int(limits.modelSeconds))
            )
        default: return (nil, Schemas.string)
        }
    }
}
