import Egress
import JSON

extension N8nConnector {
    private static let payload: Field = Field("payload", .object, "The JSON body for the workflow.", default: [:])
    private static let paging: [Field] = [
        Field("limit", .integer(1...50), "The page size.", default: 25),
        Field("cursor", .text, "The `next_cursor` of the previous page."),
    ]

    static let triggerWebhook: Action = Action(
        "trigger_webhook", "Calls the Webhook node of a published workflow.",
        [Field("path", .text, "The node's path.", required: true), payload]
    ) { Stage(try call($0.required("path"), $0), recovery($0)) }

    static let runWorkflow: Action = Action(
        "run_workflow", "Looks up a workflow's Webhook node and calls it.",
        [Field("workflow_id", .text, "The workflow's id.", required: true), payload]
    ) { input in
        let step = Step.read(try api("/workflows/\(id("workflow_id", input))", input.account)) { response in
            guard response.json["active"] != false else { return .refused("the workflow is not published") }
            // The top-level nodes may be a draft.
            let nodes = response.json.at("activeVersion.nodes")?.arrayValue ?? response.json.list("nodes")
            let node = nodes.first { node in
                let method = node.at("parameters.httpMethod")
                return node.text("type") == "n8n-nodes-base.webhook" && node["disabled"] != true
                    && (method == "POST" || method?.arrayValue?.contains("POST") == true)
            }
            guard let path = node?.text("parameters.path") ?? node?.text("webhookId") else {
                return .refused("the workflow has no enabled Webhook node for POST")
            }
            return .checking { try call(path, input) }
        }
        return Stage(step, recovery(input))
    }

    static let listWorkflows: Action = Action(
        "list_workflows", "Lists workflows.", [Field("active", .flag, "Only published, or only others.")] + paging
    ) { input in
        try list("workflows", ["active": input["active"]?.boolValue.map { String($0) }], input) {
            .compact(["id": $0["id"], "name": $0["name"], "active": $0["active"]])
        }
    }

    static let listExecutions: Action = Action(
        "list_executions", "Lists executions, the newest first.",
        [
            Field("workflow_id", .text, "Only those of this workflow."),
            Field(
                "status", .choice(["new", "running", "waiting", "success", "error", "crashed", "canceled", "unknown"]),
                "Only those with this status."),
        ] + paging
    ) { input in
        try list(
            "executions", ["workflowId": input.text("workflow_id"), "status": input.text("status")], input,
            item: execution)
    }

    static let getExecution: Action = Action(
        "get_execution", "Reads an execution.",
        [
            Field("execution_id", .text, "The execution's id.", required: true),
            Field("include_data", .flag, "Whether to add the error and the last node's output.", default: false),
        ]
    ) { input in
        let path = try "/executions/\(id("execution_id", input))?includeData=\(input["include_data"] == true)"
        let step = Step.read(try api(path, input.account)) { response in
            let result = response.json.at("data.resultData")
            let runs = result?.text("lastNodeExecuted").flatMap { result?["runData"]?[$0]?.arrayValue }
            let items = runs?.last?.list("data.main").first?.arrayValue?.compactMap { $0["json"] }
            let data = JSONValue.compact(["error": result?.at("error.message"), "output": items.map { .array($0) }])
            return .done(execution(response.json).merging(data).fitted(toBytes: Stage.resultBytes))
        }
        return Stage(step, .idempotent)
    }

    /// Without an account, as during validation, the request has no key.
    static func api(_ path: String, _ account: Account?) throws -> PlatformRequest {
        let key = account?["token"]
        guard account == nil || key != nil else { throw Refusal("this action needs an API key in credentials.token") }
        return PlatformRequest(
            .get, "/api/v1\(path)", headers: key.map { [HTTPHeader("X-N8N-API-KEY", secret: $0)] } ?? [])
    }

    /// Nil for a path that is empty or leaves its parent.
    static func encodedPath(_ path: String) -> String? {
        let segments = path.unicodeScalars.split(separator: "/").map { String($0) }
        guard !segments.isEmpty, !segments.contains("."), !segments.contains("..") else { return nil }
        return segments.map { "/" + PercentEncoding.encode($0) }.joined()
    }

    private static func call(_ path: String, _ input: ActionInput) throws -> Step {
        guard let prefix = encodedPath(input.config.text("webhook_prefix") ?? "webhook"), let path = encodedPath(path)
        else { throw Refusal("the webhook's path must not be empty or have . or .. segments") }
        var request = PlatformRequest(.post, prefix + path, json: input["payload"] ?? [:])
        request.headers +=
            input.account?["webhook_secret"].map {
                StandardWebhook.headers(id: input.marker, time: input.now, body: request.body, secret: $0)
            } ?? StandardWebhook.headers(id: input.marker, time: input.now, signatures: [])
        if let token = input.account?["webhook_token"] {
            request.headers.append(HTTPHeader("Authorization", prefix: "Bearer ", secret: token))
        }
        return .write(request) { response in
            let result: JSONValue = ["status": .integer(Int64(response.status)), "response": response.json]
            return .done(result.fitted(toBytes: Stage.resultBytes))
        }
    }

    private static func recovery(_ input: ActionInput) -> Recovery {
        input.config["deduplicates"] == true ? .idempotent : .unsafe
    }

    private static func id(_ name: String, _ input: ActionInput) throws -> String {
        let id = try input.required(name)
        guard id.isWord(allowing: "_-") else { throw Refusal("parameters.\(name) must have only letters and digits") }
        return id
    }

    private static func list(
        _ name: String, _ filter: KeyValuePairs<String, String?>, _ input: ActionInput,
        item: @escaping @Sendable (JSONValue) -> JSONValue
    ) throws -> Stage {
        let path = "/\(name)".withQuery(filter).withQuery([
            "limit": input.text("limit"), "cursor": input.text("cursor"),
        ])
        let step = Step.read(try api(path, input.account)) { response in
            let page = JSONValue(pairs: [
                (name, .array(response.json.list("data").map(item))),
                ("next_cursor", response.json["nextCursor"] ?? .null),
            ])
            return .done(page.fitted(toBytes: Stage.resultBytes))
        }
        return Stage(step, .idempotent)
    }

    private static func execution(_ value: JSONValue) -> JSONValue {
        .compact([
            "id": value["id"], "workflow_id": value["workflowId"], "status": value["status"], "mode": value["mode"],
            "started_at": value["startedAt"], "stopped_at": value["stoppedAt"],
        ])
    }
}
