import APICore
import AgentRuntime
import ClusterState
import JSON
import MCP
import Workers

/// A client's agent while it is read: what is right becomes the specification, what is wrong is listed, all of it.
struct AgentDraft {
    let limits: APILimits
    let catalog: AgentCatalog
    /// Models that can be named; nil where no provider is configured, and any may come.
    let models: [String]?
    let mcpServers: [MCPServer]
    /// Nil where the client leaves the name to us.
    private(set) var id: String?
    private(set) var spec: AgentSpec
    private(set) var problems: [FieldProblem] = []

    static let fields =
        [
            "agent_id", "name", "description", "prompt", "tools", "task_types", "model", "queue", "max_turns", "team",
            "shared",
        ] + workerFields
    private static let workerFields = [
        "child_task_types", "cancel_grace_seconds", "replay_model_calls", "conversation", "idle_seconds", "record_days",
    ]

    /// - Parameter known: what the agent is now; empty for a new one. Only the fields that the body has are changed.
    init(
        _ body: JSONNode, over known: AgentSpec, catalog: AgentCatalog, models: [String]?, mcpServers: [MCPServer],
        limits: APILimits
    ) {
        self.limits = limits
        self.catalog = catalog
        self.models = models
        self.mcpServers = mcpServers
        spec = known
        guard case .object(let members) = body.value else { return }
        for member in members { take(member.name, member.value) }
        let isOfWorkers = !spec.queue.isEmpty || problems.contains { $0.field == "queue" }
        if isOfWorkers, body["tools"] == nil { (spec.tools, spec.mcpTools) = ([], []) }
        let hasTools = !(spec.tools + spec.mcpTools).isEmpty
        if isOfWorkers, hasTools { refuse("tools", "cannot be combined with queue: a worker brings its own") }
        if isOfWorkers, spec.taskTypes.isEmpty { spec.taskTypes = [chosenID] }
        if !isOfWorkers {
            for field in Self.workerFields where body[field] != nil {
                refuse(field, "applies only to an agent with a queue")
            }
            spec.childTaskTypes = []
            spec.cancelGraceSeconds = 0
            spec.replayModelCalls = false
            spec.recordDays = 0
            spec.isConversation = false
        }
        if !spec.isConversation {
            if isOfWorkers, body["idle_seconds"] != nil, spec.idleSeconds > 0 {
                refuse("idle_seconds", "applies only to an agent with conversation: true")
            }
            spec.idleSeconds = 0
        }
        if spec.mcpTools.isEmpty {
            if body["max_turns"] != nil { refuse("max_turns", "applies only to an agent with MCP tools") }
            spec.maxTurns = 0
        }
        for (field, isMissing) in [
            ("name", spec.name.isEmpty), ("prompt", spec.prompt.isEmpty && !isOfWorkers),
            ("tools", !hasTools && !isOfWorkers),
            ("task_types", spec.taskTypes.isEmpty),
        ] where isMissing && !problems.contains(where: { $0.field == field }) {
            refuse(field, "is required")
        }
    }

    private mutating func take(_ field: String, _ value: JSONNode) {
        switch field {
        case "agent_id": id = text(field, value, 1...limits.agentIDBytes)
        case "name": spec.name = text(field, value, 1...limits.agentNameBytes) ?? ""
        case "description": spec.description_p = text(field, value, 0...limits.agentDescriptionBytes) ?? ""
        case "prompt": spec.prompt = text(field, value, 1...limits.agentPromptBytes) ?? ""
        case "tools":
            let names = texts(field, value, limit: limits.agentTools)
            (spec.tools, spec.mcpTools) = (names.filter { !$0.contains("/") }, names.filter { $0.contains("/") })
            for name in spec.mcpTools { checkMCPTool(name) }
            let unknown = spec.tools.filter {
                catalog.tool(ToolName(rawValue: $0)) == nil && FileTool(rawValue: $0) == nil
            }
            if !unknown.isEmpty {
                let known = (catalog.tools.map(\.name.rawValue) + FileTool.allCases.map(\.rawValue)).joined(
                    separator: ", ")
                refuse(field, "unknown tool \(unknown.joined(separator: ", ")); available tools: \(known)")
            }
        case "queue":
            spec.queue = value.isNull ? "" : value.stringValue ?? "?"
            if !value.isNull, !QueueName.isValid(spec.queue) { refuse(field, "must be \(QueueName.expectation)") }
        case "team": break
        case "shared", "replay_model_calls":
            guard case .bool(let flag) = value.value else {
                return refuse(field, "must be a boolean, not \(value.typeName)")
            }
            if field == "shared" { spec.isShared = flag } else { spec.replayModelCalls = flag }
        case "cancel_grace_seconds":
            let longest = Int64(Limits.version1.cancelGraceSeconds)
            guard let seconds = value.integerValue, (0...longest).contains(seconds) else {
                return refuse(field, "must be a whole number from 0 to \(longest)")
            }
            spec.cancelGraceSeconds = UInt32(seconds)
        case "record_days":
            guard let days = value.integerValue, (0...Int64(BacktestLimits.recordDays)).contains(days) else {
                return refuse(field, "must be a whole number from 0 to \(BacktestLimits.recordDays)")
            }
            spec.recordDays = UInt32(days)
        case "conversation":
            guard case .bool(let flag) = value.value else {
                return refuse(field, "must be a boolean, not \(value.typeName)")
            }
            spec.isConversation = flag
        case "idle_seconds":
            let longest = Int64(ConversationLimits.idleSeconds)
            guard let seconds = value.integerValue, (0...longest).contains(seconds) else {
                return refuse(field, "must be a whole number from 0 to \(longest)")
            }
            spec.idleSeconds = UInt32(seconds)
        case "child_task_types":
            spec.childTaskTypes =
                JSONValue(value) == [] ? [] : taskTypes(field, value, limit: Limits.version1.childTaskTypes)
        case "max_turns":
            guard let turns = value.integerValue, (2...limits.agentTurns).contains(turns) else {
                return refuse(field, "must be a whole number from 2 to \(limits.agentTurns)")
            }
            spec.maxTurns = UInt32(turns)
        case "task_types":
            spec.taskTypes = taskTypes(field, value, limit: limits.agentTaskTypes)
        case "model":
            spec.model = text(field, value, 0...limits.agentNameBytes) ?? ""
            if let models, !spec.model.isEmpty, !models.contains(spec.model) {
                refuse(field, "unknown model; available models: \(models.joined(separator: ", "))")
            }
        default: refuse(field, "unknown field; valid fields: \(Self.fields.joined(separator: ", "))")
        }
    }

    private mutating func taskTypes(_ field: String, _ value: JSONNode, limit: Int) -> [String] {
        let types = texts(field, value, limit: limit)
        let areNames = types.allSatisfy { $0.utf8.count <= limits.taskTypeBytes && $0.utf8.allSatisfy(\.isOfAgentID) }
        if !areNames { refuse(field, "each must be 1 to \(limits.taskTypeBytes) characters of a-z, 0-9 and _") }
        return types
    }

    private mutating func checkMCPTool(_ name: String) {
        let parts = MCPTools.parts(of: name)
        guard let parts, let server = mcpServers.first(where: { $0.name == parts.server }) else {
            let known =
                mcpServers.isEmpty
                ? "none is registered" : "registered: \(mcpServers.map(\.name).joined(separator: ", "))"
            return refuse("tools", "\(name) names no MCP server; \(known)")
        }
        if server.listedWall == 0 {
            refuse("tools", "the tools of \(server.name) have not been listed yet: run amas mcp refresh \(server.name)")
        } else if parts.tool != "*", !server.tools.contains(where: { $0.name == parts.tool }) {
            refuse(
                "tools", "unknown tool \(name); \(server.name) has: \(server.tools.map(\.name).joined(separator: ", "))"
            )
        }
    }

    private mutating func text(_ field: String, _ value: JSONNode, _ size: ClosedRange<Int>) -> String? {
        guard let text = value.stringValue else {
            refuse(field, "must be a string, not \(value.typeName)")
            return nil
        }
        guard size.contains(text.utf8.count) else {
            refuse(field, "must be \(size.lowerBound) to \(size.upperBound) bytes long")
            return nil
        }
        return text
    }

    private mutating func texts(_ field: String, _ value: JSONNode, limit: Int) -> [String] {
        guard case .array(let elements) = value.value, (1...limit).contains(elements.count) else {
            refuse(field, "must be an array of 1 to \(limit) strings")
            return []
        }
        let texts = elements.compactMap(\.stringValue).filter { !$0.isEmpty }
        if texts.count != elements.count || Set(texts).count != texts.count {
            refuse(field, "must be an array of unique, non-empty strings")
        }
        return texts
    }

    mutating func refuse(_ field: String, _ message: String) {
        if problems.count < limits.problems { problems.append(FieldProblem(field, message)) }
    }

    /// The id that the client gives, or one made from the name: `Ada's reviewer` becomes `ada_s_reviewer`.
    var chosenID: String {
        id ?? spec.name.lowercased().split { !($0.isASCII && ($0.isLetter || $0.isNumber)) }.joined(separator: "_")
    }
}
