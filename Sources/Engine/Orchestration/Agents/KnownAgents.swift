public import AgentRuntime
public import ClusterState

/// The agents that a tenant can name: those of this build, and those that its clients have made out of their tools.
public struct KnownAgents: Sendable {
    public let builtIn: AgentCatalog
    /// In the order of their ids. All that is kept of the state: a step may run for an hour, and whoever keeps a state
    /// keeps all that has left the cluster's since.
    public let made: [AgentView]

    /// - Parameter parentScope: for a child task, what the agent of its parent may use.
    public init(
        _ builtIn: AgentCatalog, in state: ClusterState, tenant: String, scope: TeamScope? = nil,
        parentScope: TeamScope? = nil
    ) {
        self.builtIn = builtIn
        made = state.agents(tenant: tenant).filter {
            $0.record.isUsable(in: scope) && $0.record.isUsable(in: parentScope)
        }
    }

    /// The agent of a step, with the prompt and the model that the step started with.
    init(_ builtIn: AgentCatalog, in state: ClusterState, forStep step: UInt32, of task: TaskView) {
        self.builtIn = builtIn
        let id = task.spec.steps[Int(step)].agent
        if let agent = state.agent(tenant: task.key.tenant, id: id), !state.isDeleted(agent: id, for: task),
            let instructions = state.instructions(ofStep: step, of: state.task(task.key) ?? task)
        {
            made = [agent.with(instructions)]
        } else {
            made = []
        }
    }

    /// Nil also for one whose tools this build does not have.
    public func agent(_ id: AgentID) -> AgentDeclaration? {
        builtIn.agent(id) ?? view(of: id).flatMap { builtIn.agent($0) }
    }

    private func view(of id: AgentID) -> AgentView? { made.first { $0.id == id.rawValue } }

    /// Those that take tasks of a type, best first: ours, then the others as they were made. So nobody's tasks go to
    /// another agent because somebody has made one.
    public func agents(for type: TaskType) -> [AgentDeclaration] {
        let others = made.filter { $0.record.spec.taskTypes.contains(type.rawValue) }
            .sorted { ($0.record.createdWall, $0.id) < ($1.record.createdWall, $1.id) }
        let own: [AgentDeclaration] = builtIn.agents(for: type).compactMap { builtIn.agent($0) }
        // The agent of conversations refuses ordinary tasks, so it must not be selected instead of another.
        let ordinary = others.filter { !$0.record.spec.isConversation }
        return own + (own.isEmpty && ordinary.isEmpty ? others : ordinary).compactMap { builtIn.agent($0) }
    }

    /// Who comes before an agent, by the types that both take: unless selection is learned, tasks of these types have to name it.
    public func precedence(over agent: AgentDeclaration) -> [(type: TaskType, agent: AgentID)] {
        agent.taskTypes.compactMap { type -> (type: TaskType, agent: AgentID)? in
            guard let first = agents(for: type).first?.id, first != agent.id else { return nil }
            return (type, first)
        }
    }

    /// Every type that some agent takes, sorted.
    public var taskTypes: [String] {
        let types = builtIn.taskTypes.map(\.rawValue) + made.flatMap(\.record.spec.taskTypes)
        return Set(types).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// The model that an agent is to be asked with first; empty for none.
    func preferredModel(of id: AgentID) -> String {
        builtIn.agent(id) == nil ? view(of: id)?.record.spec.model ?? "" : ""
    }
}

extension AgentCatalog {
    /// Nil where this build lacks one of its tools.
    public func agent(_ view: AgentView) -> AgentDeclaration? {
        let spec = view.record.spec
        var agent = agent(
            AgentID(rawValue: view.id), name: spec.name, description: spec.description_p,
            taskTypes: spec.taskTypes.map { TaskType(rawValue: $0) }, tools: spec.tools.map { ToolName(rawValue: $0) },
            prompt: spec.prompt, queue: spec.queue, remoteTools: spec.mcpTools)
        if spec.maxTurns > 0 { agent?.maxTurns = Int(spec.maxTurns) }
        return agent
    }
}
