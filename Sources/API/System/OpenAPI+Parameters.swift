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
            parameter(item.name, "query", isRequired: false, item.description, item.schema, &json)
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
        case "Last-Event-ID": return ("The offset of the last event that the client has.", Schemas.position)
        case "Prefer":
            return ("`wait=SECONDS`: the answer may come so much later, at most \(limits.waitSeconds).", Schemas.string)
        case "X-Amas-Index":
            return (
                "As an earlier answer of any node carried it, unchanged: the answer is at least as new as that one. It "
                    + "stays right when the cluster has been restored from a backup since.",
                Schemas.position
            )
        case "X-Amas-Cache":
            return (
                "`max-age=SECONDS`: an answer to the same request may be so old, a day at most.",
                Schemas.text(matching: "^max-age=[0-9]+$", example: "max-age=60")
            )
        case "X-Amas-Budget-USD":
            return ("Providers that would cost more, by an estimate, are passed over.", Schemas.dollars)
        case "X-Amas-Timeout":
            return (
                "Seconds that all attempts together may take; \(limits.modelDefaultSeconds) without it.",
                Schemas.whole(1...Int(limits.modelSeconds))
            )
        default: return (nil, Schemas.string)
        }
    }
}
