import Synchronization

extension AgentCatalog {
    /// An agent that somebody makes out of tools that there are.
    ///
    /// It takes what the agents take that the tools come from.
    /// - Parameter tools: names, in the order in which they run.
    /// - Returns: nil where one of the tools does not exist.
    public func agent(
        _ id: AgentID, name: String, description: String, taskTypes: [TaskType], tools names: [ToolName],
        prompt: String, queue: String = "", remoteTools: [String] = []
    ) -> AgentDeclaration? {
        guard !(names.isEmpty && queue.isEmpty && remoteTools.isEmpty), var agent = customAgents.template(for: names, template)
        else { return nil }
        (agent.id, agent.name, agent.description, agent.taskTypes, agent.prompt) = (id, name, description, taskTypes, prompt)
        (agent.queue, agent.remoteTools) = (queue, remoteTools)
        return agent
    }

    /// What follows from an agent's tools.
    private func template(_ names: [ToolName]) -> AgentDeclaration? {
        let tools = names.compactMap(tool)
        let fileTools = FileTool.allCases.filter { names.contains(ToolName(rawValue: $0.rawValue)) }
        guard tools.count == names.count(where: { FileTool(rawValue: $0.rawValue) == nil }) else { return nil }
        let owners = names.compactMap(owner)
        var parameters: [ParameterDeclaration] = []
        for parameter in owners.flatMap(\.parameters) where !parameters.contains(where: { $0.name == parameter.name }) {
            parameters.append(parameter)
        }
        // Clients read these as part of the stored agent, so they stay as they were released.
        parameters.removeAll { ["include_info", AgentDeclaration.fixParameter, AgentDeclaration.sarifParameter].contains($0.name) }
        if let code = parameters.firstIndex(where: { $0.name == "code" }) {
            parameters[code].type = .text(maximumBytes: 64 << 10)
        }
        // Where the tools come from agents with different needs, each says for itself what it lacks.
        func common(_ needs: [[String]]) -> [String] { needs.allSatisfy { $0 == needs[0] } ? needs.first ?? [] : [] }
        return AgentDeclaration(
            id: AgentID(rawValue: ""), name: "", description: "", taskTypes: [], tools: tools, prompt: "",
            target: owners.reduce(fileTools.isEmpty ? [] : [.workspacePath]) { $0.union($1.target) }, parameters: parameters,
            needsOneOf: common(owners.map(\.needsOneOf)), needsAnyOf: common(owners.map(\.needsAnyOf))
        ).using(fileTools)
    }

    /// Every tool, once, in the order of the agents.
    public var tools: [any Tool] {
        var seen: Set<ToolName> = []
        return declarations.flatMap(\.tools).filter { seen.insert($0.name).inserted }
    }
}

/// Caches what follows from each list of tools, because every task needs it several times.
final class CustomAgents: Sendable {
    private static let capacity: Int = 1_024
    private let templates: Mutex<[[ToolName]: AgentDeclaration]> = Mutex([:])

    func template(for tools: [ToolName], _ make: ([ToolName]) -> AgentDeclaration?) -> AgentDeclaration? {
        if let known = templates.withLock({ $0[tools] }) { return known }
        let made: AgentDeclaration? = make(tools)
        templates.withLock { templates in
            if templates.count >= Self.capacity { templates.removeAll() }
            templates[tools] = made
        }
        return made
    }
}
