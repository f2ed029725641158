import APICore
import APISupport
import Access
import AgentRuntime
import ClusterState
import Egress
import HTTPTypes
import JSON
import Orchestration
import Telemetry
import Workers

/// The tools of the MCP endpoint. Each makes a request to the HTTP API's own route, in the caller's name, so the same
/// permissions, policy, rate limits and audit apply.
struct ClusterTools: RequestHandler {
    static let defaultWaitSeconds: Int64 = 20
    /// Arguments of `submit_task` that go into the task as they are.
    static let taskFields: [String] = [
        "task_type", "title", "description", "target", "parameters", "priority", "deadline_seconds", "budget_usd",
        "concurrency_key",
    ]

    let context: APIContext
    private let table: RouteTable
    private let workers: WorkerPresence
    private let calls: CounterFamily

    init(routes: [Route], authorizer: RouteAuthorizer, workers: WorkerPresence) {
        context = authorizer.context
        table = RouteTable(routes.map(authorizer.guarded))
        self.workers = workers
        calls = context.registry.counters(
            "amas_mcp_requests_total", help: "Tool calls to this node's MCP endpoint: ok or error.",
            labels: [
                .known("tool", Self.definitions.compactMap { $0["name"]?.stringValue }),
                .known("result", ["ok", "error"]),
            ])
    }

    /// The members of the result; nil for an unknown tool.
    func call(_ name: String, _ arguments: JSONNode?, for call: Call) async -> [String: JSONValue]? {
        var arguments = arguments.flatMap { $0.isNull ? nil : $0 } ?? JSONNode(value: .object([]), range: 0..<0)
        // Models often fill the arguments that they do not need with null or an empty string.
        if case .object(let members) = arguments.value {
            arguments.value = .object(members.filter { !$0.value.isNull && $0.value.stringValue != "" })
        }
        let content: JSONValue
        do throws(Problem) {
            switch name {
            case "list_agents": content = try await listAgents(arguments, call)
            case "submit_task": content = try await submit(arguments, call)
            case "get_task": content = try await read(arguments, call)
            case "cancel_task": content = try await cancel(arguments, call)
            default: return nil
            }
        } catch {
            calls.with(name, "error").increment()
            let lines = [error.detail].compactMap(\.self) + error.fields.map { "\($0.field): \($0.message)" }
            return [
                "content": [["type": "text", "text": "\(error.code.title): \(lines.joined(separator: "; "))"]],
                "isError": true,
            ]
        }
        calls.with(name, "ok").increment()
        let text = String(decoding: content.written(), as: UTF8.self)
        return ["content": [["type": "text", "text": .string(text)]], "structuredContent": content, "isError": false]
    }

    private func listAgents(_ arguments: JSONNode, _ call: Call) async throws(Problem) -> JSONValue {
        try arguments.fields([], at: "arguments").check()
        let agents =
            try await request(.get, "/api/v1/agents", query: "limit=1000", for: call)["agents"]?.arrayValue ?? []
        let shown = [
            "agent_id", "name", "description", "task_types", "target", "parameters", "needs_one_of", "needs_any_of",
            "takes_any_input",
        ]
        return ["agents": .array(agents.map { agent in JSONValue(pairs: shown.map { ($0, agent[$0] ?? .null) }) })]
    }

    private func submit(_ arguments: JSONNode, _ call: Call) async throws(Problem) -> JSONValue {
        var fields = try arguments.fields(
            Self.taskFields + ["agent", "wait_seconds", "idempotency_key"], at: "arguments")
        let (agent, key) = (
            fields.text("agent", 1...64), fields.text("idempotency_key", 1...limits.idempotencyKeyBytes)
        )
        if key?.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) == false {
            fields.refuse("idempotency_key", "must be visible ASCII characters without spaces")
        }
        let wait = waitSeconds(&fields) ?? Self.defaultWaitSeconds
        if agent == nil, arguments["task_type"] == nil { fields.refuse("agent", "or task_type is required") }
        try fields.check()
        var type = arguments["task_type"]?.stringValue ?? ""
        if let agent, arguments["task_type"] == nil {
            type =
                try await request(.get, "/api/v1/agents/\(PercentEncoding.encode(agent))", for: call)["task_types"]?[0]?
                .stringValue ?? ""
        }
        let body = JSONWriter.document { json in
            json.object { json in
                if arguments["task_type"] == nil { json.field("task_type", type) }
                if arguments["title"] == nil { json.field("title", agent ?? type) }
                if let agent { json.field("agents", strings: [agent]) }
                for name in Self.taskFields {
                    guard let value = arguments[name] else { continue }
                    json.name(name)
                    json.raw(call.body[value.range])
                }
            }
        }
        return brief(try await request(.post, "/api/v1/tasks", body: body, wait: wait, key: key, for: call), call)
    }

    private func read(_ arguments: JSONNode, _ call: Call) async throws(Problem) -> JSONValue {
        var fields = try arguments.fields(["task_id", "wait_seconds"], at: "arguments")
        let (id, wait) = (fields.requiredText("task_id", 1...64), waitSeconds(&fields) ?? 0)
        try fields.check()
        return brief(
            try await request(.get, "/api/v1/tasks/\(PercentEncoding.encode(id))", wait: wait, for: call), call)
    }

    private func cancel(_ arguments: JSONNode, _ call: Call) async throws(Problem) -> JSONValue {
        var fields = try arguments.fields(["task_id", "reason"], at: "arguments")
        let id = fields.requiredText("task_id", 1...64)
        let body: JSONValue = ["reason": .string(fields.text("reason", 0...limits.cancelReasonBytes) ?? "")]
        try fields.check()
        return brief(
            try await request(
                .post, "/api/v1/tasks/\(PercentEncoding.encode(id))/cancel", body: body.written(), for: call), call)
    }

    private func waitSeconds(_ fields: inout BodyFields) -> Int64? {
        fields.integer("wait_seconds", 0...Int64(limits.waitSeconds))
    }

    /// What an assistant needs of a task: the whole document repeats the result three times.
    private func brief(_ task: JSONValue, _ call: Call) -> JSONValue {
        let state = cluster.state
        let waiting = TaskKey(tenant: call.tenant, id: task["task_id"]?.stringValue ?? "").flatMap(state.task)
            .flatMap { WaitingReason($0, in: state, now: moment(in: state), workers: workers) }
        return [
            "task_id": task["task_id"] ?? .null, "status": task["status"] ?? .null, "summary": task["summary"] ?? .null,
            "output": task["output"] ?? .null, "data": task["result"]?["data"] ?? .null,
            "data_file": task["result"]?["data_file"] ?? .null, "error": task["error_details"] ?? .null,
            "waiting": waiting.map { .string($0.message) } ?? .null,
        ]
    }

    private func request(
        _ method: HTTPRequest.Method, _ path: String, query: Substring = "", body: [UInt8] = [], wait: Int64 = 0,
        key: String? = nil, for outer: Call
    ) async throws(Problem) -> JSONValue {
        guard case .route(let route, let parameters) = table.match(method, path[...]) else {
            throw Problem(.notFound, "not found")
        }
        let permissions = route.access.permissions
        guard permissions.contains(where: outer.caller.may) else {
            throw Problem(.forbidden, "permission \(permissions.map(\.rawValue).joined(separator: " or ")) is required")
        }
        var call = outer
        call.head = HTTPRequest(method: method, scheme: outer.head.scheme, authority: outer.head.authority, path: path)
        (call.head.headerFields[.prefer], call.head.headerFields[.idempotencyKey]) = (
            wait > 0 ? "wait=\(wait)" : nil, key
        )
        (call.path, call.parameters, call.body) = (path, parameters, body)
        call.bind(to: route)
        call.query = query.isEmpty ? .none : try QueryItems(parsing: query, limit: limits.queryItems)
        if let rate = context.rates.admit(call, to: route), !rate.isAdmitted { throw rate.problem }
        return JSONValue.read(try await route.handler(call).body) ?? .null
    }
}
