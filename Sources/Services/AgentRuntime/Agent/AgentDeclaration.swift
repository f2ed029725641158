public import JSON

/// An agent as data: who it is, what it takes, which tools gather its evidence, and what a reasoner is told.
///
/// All agents share one executor (`Agent`). A new agent is a declaration and its tools.
public struct AgentDeclaration: Sendable {
    public var id: AgentID
    public var name: String
    public var description: String
    /// The task types that route to this agent.
    public var taskTypes: [TaskType]
    /// Run in this order. They are also the only ones that a reasoner may ask for.
    public var tools: [any Tool]
    /// The instruction to a reasoner. It never contains evidence or a client's words.
    public var prompt: String
    /// What `target` may name; empty where the agent takes none.
    public var target: Set<TargetKind>
    /// The names that `parameters` may have.
    public var parameters: [ParameterDeclaration]
    /// Exactly one of these inputs must be given: parameter names, or `target`. Empty where nothing is required.
    public var needsOneOf: [String]
    /// At least one of these inputs must be given and say something. Empty where nothing is required.
    public var needsAnyOf: [String]
    /// What its tools look for below a path, as it stands behind "there is no"; empty where any file will do.
    public var seeks: String
    /// The JSON schema of its result; `AgentResult.schema` for every agent whose result has no extra form.
    public var resultSchema: JSONValue
    /// The queue of the workers that run it; empty if nodes do.
    public var queue: String = ""
    /// The MCP tools that its model may call, as `SERVER/TOOL`.
    public var remoteTools: [String] = []
    /// The tools with which its model works on the step's input.
    public var fileTools: [FileTool] = []
    /// By tool: a sentence on what it cannot find, which ends the summary if the tool has examined something.
    public var caveats: [ToolName: String] = [:]
    /// Tells the model what to write.
    var writingGoal = ""
    /// Whether the writing tools are offered when the task does not set `fix`.
    var writesByDefault = true
    /// Bounds the model loop of an agent with MCP tools.
    public var maxTurns: Int = AgentDeclaration.defaultTurns

    public static let defaultTurns: Int = 25

    /// Whether it also accepts undeclared parameters, and any target if it declares none.
    public var takesAnyInput: Bool { !queue.isEmpty || needsModel }

    public init(
        id: AgentID, name: String, description: String, taskTypes: [TaskType], tools: [any Tool], prompt: String,
        target: Set<TargetKind>, parameters: [ParameterDeclaration], needsOneOf: [String],
        needsAnyOf: [String] = [], seeks: String = "", resultSchema: JSONValue = AgentResult.schema
    ) {
        self.id = id
        self.name = name
        self.description = description
        self.taskTypes = taskTypes
        self.tools = tools.map(AnnotatingTool.wrapping)
        self.prompt = prompt
        self.target = target
        self.parameters = parameters
        self.needsOneOf = needsOneOf
        self.needsAnyOf = needsAnyOf
        self.seeks = seeks
        self.resultSchema = resultSchema
    }

    /// Whether a task's parameter is for this agent; others may work on the same task.
    public func takes(_ parameter: String) -> Bool { takesAnyInput || declares(parameter) }

    public func declares(_ parameter: String) -> Bool {
        parameter == "target" || parameters.contains { $0.name == parameter }
    }
}
