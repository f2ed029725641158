public import AgentRuntime

/// Chooses agents for a task that names none. Whoever proposes the task writes the choice into the command, so that it is the same
/// on every node and for ever.
public protocol AgentSelector: Sendable {
    /// - Parameter seed: all that is random about the choice.
    /// - Returns: nil where no agent takes tasks of the type.
    func select(_ request: SelectionRequest, among agents: KnownAgents, seed: UInt64) -> Selection?
}

/// A task as far as the choice depends on it.
public struct SelectionRequest: Sendable {
    public var taskType: TaskType
    /// What the agents would be given.
    public var input: AgentInput
    public var workspace: Workspace

    public init(taskType: TaskType, input: AgentInput, workspace: Workspace) {
        self.taskType = taskType
        self.input = input
        self.workspace = workspace
    }
}

/// The agents chosen, best first, and why, in words.
public struct Selection: Sendable, Equatable {
    public var agents: [AgentID]
    public var reasons: [String]

    public init(agents: [AgentID], reasons: [String]) {
        self.agents = agents
        self.reasons = reasons
    }
}

/// By the table of task types: the first agent for the type that can do something with what the task names.
public struct TableSelector: AgentSelector {
    public init() {}

    public func select(_ request: SelectionRequest, among agents: KnownAgents, seed: UInt64) -> Selection? {
        let candidates = agents.agents(for: request.taskType)
        guard let first = candidates.first else { return nil }
        let able = candidates.first { $0.validate(request.input, in: request.workspace).isEmpty }
        var reasons = ["\(able?.id ?? first.id) takes \(request.taskType)"]
        if let able {
            reasons += candidates.prefix { $0.id != able.id }.map { "\($0.id) takes it too, but not this input" }
            let others = candidates.drop { $0.id != able.id }.dropFirst()
            reasons += others.filter { $0.validate(request.input, in: request.workspace).isEmpty }
                .map { "\($0.id) takes it too, and gets the tasks that name it" }
        }
        return Selection(agents: [(able ?? first).id], reasons: reasons)
    }
}
