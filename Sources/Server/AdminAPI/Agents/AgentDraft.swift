import APICore
import APISupport
import AgentRuntime
import ClusterState
import JSON
import MCP
import Workers

/// A client's agent while it is read: what is right becomes the specification, what is wrong is listed, all of it.
struct AgentDraft: RequestDraft {
    let limits: APILimits
    let catalog: AgentCatalog
    /// Models that can be named; nil where no provider is configured, and any may come.
    let models: [String]?
    let mcpServers: [MCPServer]
    /// Nil where the client leaves the name to us.
    private(set) var id: String?
    private(set) var spec: AgentSpec
    /// Nil unless the body has the field.
    private var givenOverrides: [String]?
    private(set) var problems: [FieldProblem] = []

    private static let overridable = ["prompt", "model"]
    private static let workerFields = [
        "child_task_types", "conversation_agents", "cancel_grace_seconds", "replay_model_calls", "conversation", "idle_seconds", "record_days",
        "overrides",
    ]

    /// - Parameter known: what the agent is now; empty for a new one. Only the fields that the body has are changed.
    init(
        _ body: JSONNode, as shape: RequestShape<AgentDraft>, over known: AgentSpec, catalog: AgentCatalog,
        models: [String]?, mcpServers: [MCPServer], limits: APILimits
    ) {
        self.limits = limits
        self.catalog = catalog
        self.models = models
        self.mcpServers = mcpServers
        spec = known
        guard case .object(let members) = body.value else { return }
        shape.read(members, into: &self)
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
            spec.conversationAgents = []
            spec.cancelGraceSeconds = 0
            spec.replayModelCalls = false
            spec.recordDays = 0
            spec.isConversation = false
        }
        // A changed value is an override, unless the body says otherwise.
        let isPromptDefault = givenOverrides.map { !$0.contains("prompt") } ?? (known.isPromptDefault && spec.prompt == known.prompt)
        let isModelDefault = givenOverrides.map { !$0.contains("model") } ?? (known.isModelDefault && spec.model == known.model)
        spec.isPromptDefault = isOfWorkers && !spec.prompt.isEmpty && isPromptDefault
        spec.isModelDefault = isOfWorkers && !spec.model.isEmpty && isModelDefault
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

    static func shape(within limits: APILimits) -> RequestShape<AgentDraft> {
        let taskType = Schemas.text(matching: "^[a-z0-9_]{1,\(limits.taskTypeBytes)}$", example: "code_review")
        let tool: JSONValue = ["type": "string", "minLength": 1, "examples": ["functions"]]
        let queue = Schemas.text(matching: "^\(QueueName.pattern)$", example: "billing")
        let childTypes = Limits.version1.childTaskTypes
        return RequestShape([
            .text("agent_id", bytes: 1...limits.agentIDBytes) { $0.id = $1 }
                .adding(["pattern": "^[a-z0-9_]+$"])
                .described("Default: derived from the name."),
            .text("name", bytes: 1...limits.agentNameBytes) { $0.spec.name = $1 },
            .text("description", bytes: 0...limits.agentDescriptionBytes) { $0.spec.description_p = $1 },
            .text("prompt", bytes: 1...limits.agentPromptBytes) { $0.spec.prompt = $1 }
                .described("Instructions for the agent's model."),
            .custom("tools", Schemas.set(of: tool, 1...limits.agentTools)) { $0.tools($1) }
                .described("Tools of existing agents, in execution order, and MCP tools as SERVER/TOOL or SERVER/*."),
            .custom("task_types", Schemas.set(of: taskType, 1...limits.agentTaskTypes)) {
                $0.spec.taskTypes = $0.taskTypes("task_types", $1, limit: limits.agentTaskTypes)
            },
            .text("model", bytes: 0...limits.agentNameBytes) { $0.model($1) }
                .documented(as: ["type": "string", "maxLength": .integer(Int64(limits.agentNameBytes))])
                .described("Preferred model, as listed by GET /v1/models."),
            .custom("queue", Schemas.nullable(queue)) { $0.queue($1) }
                .described(
                    "Workers of this queue run the agent. It then has no tools, and its default task type is its ID."),
            .integer("max_turns", 2...Int(limits.agentTurns)) { $0.spec.maxTurns = UInt32($1) }
                .described("Model calls of an agent with MCP tools. Default: 25."),
            // `AgentRoutes` reads the team, because the check needs the caller.
            .custom("team", Schemas.newTeam) { _, _ in },
            .boolean("shared") { $0.spec.isShared = $1 }
                .described("All teams may see it and give it tasks. Only an administrator sets this."),
            .custom("child_task_types", Schemas.set(of: taskType, 0...childTypes)) {
                $0.spec.childTaskTypes =
                    JSONValue($1) == [] ? [] : $0.taskTypes("child_task_types", $1, limit: childTypes)
            },
            .custom("conversation_agents", Schemas.set(of: taskType, 0...childTypes)) {
                $0.spec.conversationAgents =
                    JSONValue($1) == [] ? [] : $0.taskTypes("conversation_agents", $1, limit: childTypes)
            }
            .described("The agents whose conversations its tasks may read and send to."),
            .integer("cancel_grace_seconds", 0...Int(Limits.version1.cancelGraceSeconds)) {
                $0.spec.cancelGraceSeconds = UInt32($1)
            },
            .boolean("replay_model_calls") { $0.spec.replayModelCalls = $1 }
                .described("Model calls that a worker makes with its lease are checkpoints."),
            .boolean("conversation") { $0.spec.isConversation = $1 }
                .described("The agent runs only the turns of conversations."),
            .integer("idle_seconds", 0...Int(ConversationLimits.idleSeconds)) { $0.spec.idleSeconds = UInt32($1) },
            .integer("record_days", 0...Int(BacktestLimits.recordDays)) { $0.spec.recordDays = UInt32($1) },
            .custom("overrides", Schemas.set(of: Schemas.word(overridable), 0...overridable.count)) { $0.overrides($1) }
                .described("The values that replace those in the code of a worker with a version. Default: all changed."),
        ])
    }

    private mutating func overrides(_ value: JSONNode) {
        let names = JSONValue(value) == [] ? [] : texts("overrides", value, limit: Self.overridable.count)
        if !names.allSatisfy(Self.overridable.contains) { refuse("overrides", "can have only prompt and model") }
        givenOverrides = names
    }

    private mutating func tools(_ value: JSONNode) {
        let names = texts("tools", value, limit: limits.agentTools)
        spec.tools = names.filter { !$0.contains("/") }
        spec.mcpTools = names.filter { $0.contains("/") }
        for name in spec.mcpTools { checkMCPTool(name) }
        let unknown = spec.tools.filter { catalog.tool(ToolName(rawValue: $0)) == nil && FileTool(rawValue: $0) == nil }
        guard !unknown.isEmpty else { return }
        let known = (catalog.tools.map(\.name.rawValue) + FileTool.allCases.map(\.rawValue)).joined(separator: ", ")
        refuse("tools", "unknown tool \(unknown.joined(separator: ", ")); available tools: \(known)")
    }

    private mutating func queue(_ value: JSONNode) {
        spec.queue = value.isNull ? "" : value.stringValue ?? "?"
        if !value.isNull, !QueueName.isValid(spec.queue) { refuse("queue", "must be \(QueueName.expectation)") }
    }

    private mutating func model(_ name: String) {
        spec.model = name
        if let models, !name.isEmpty, !models.contains(name) {
            refuse("model", "unknown model; available models: \(models.joined(separator: ", "))")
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
