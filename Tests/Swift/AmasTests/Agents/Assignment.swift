import AgentRuntime
import BuiltinAgents
import JSON
import PlantedFaults

/// A task for one agent, and what it has to find.
struct Assignment: Sendable {
    var agent: AgentID
    var target: String?
    var parameters: [String: JSONValue] = [:]
    /// Empty for a target that is as it should be.
    var planted: Set<Planted> = []
    /// What was found, by the agent's result.
    var reading: @Sendable (AgentResult) -> Set<Planted> = { Set($0.findings.map(Planted.init)) }

    /// The body of `POST /api/v1/tasks`.
    var body: JSONValue {
        var members: [String: JSONValue] = [
            "title": .string("\(agent): \(target ?? "no target")"), "agents": [.string(agent.rawValue)],
            "task_type": .string(AgentCatalog.builtIn().agent(agent)?.taskTypes.first?.rawValue ?? ""),
            "parameters": JSONValue(members: parameters),
        ]
        if let target { members["target"] = .string(target) }
        return JSONValue(members: members)
    }
}
