import JSON

extension OpenAPI {
    /// What a request has beside its body.
    func parameters(_ route: Route, _ json: inout JSONWriter) {
        for segment in route.path.split(separator: "/") where segment.hasPrefix("{") {
            let name = String(segment).filter { !"{*}".contains($0) }
            let known = parameterDescriptions.first { $0.name == name }
            parameter(name, "path", isRequired: true, known?.description, known?.schema ?? Schemas.filled, &json)
        }
        for item in route.query {
            parameter(item.name, "query", isRequired: item.isRequired, item.description, item.schema, &json)
        }
        for name in route.headers {
            let known = parameterDescriptions.first { $0.name == name }
            parameter(name, "header", isRequired: false, known?.description, known?.schema ?? Schemas.string, &json)
        }
    }

    private func parameter(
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
    static var commonHeaders: [ParameterDescription] {
        let limits = Schemas.limits
        let key = "[!#-~]{1,\(limits.idempotencyKeyBytes)}"
        return [
            .init("Idempotency-Key", nil, Schemas.text(matching: "^(\(key)|\"\(key)\")$", example: "7d4f4a0e")),
            .init(
                "Prefer",
                """
                `wait=SECONDS`: how long the server may delay the response, at most \(limits.waitSeconds). \
                `return=minimal`, when creating or getting a task: omits `output` and the entry of `agent_results` \
                that equals `result`. `in-order`, when resuming a turn: returns `task_busy` until the earlier turns \
                of its conversation have run.
                """,
                Schemas.string),
            .init(
                "X-Amas-Index",
                """
                Unchanged value from an earlier response of any node. The response is at least as recent as that one. \
                The value stays valid after a restore from backup.
                """,
                Schemas.position),
        ]
    }
}
