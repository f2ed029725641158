import APICore
import JSON

extension Schemas {
    static let agents: [NamedSchema] = [
        ("Agent", object(AgentResponse.shape.properties, required: requiredInAgent)),
        ("AgentChange", object(agentFields.filter { $0.key != "agent_id" }, isClosed: true)),
        ("AgentList", page("agents", of: "Agent")),
        (
            "NewAgent",
            object(
                agentFields, required: ["name"], isClosed: true,
                others: [
                    "if": ["required": ["queue"], "properties": ["queue": ["type": "string"]]],
                    "then": ["properties": ["tools": false, "max_turns": false]],
                    "else": ["required": ["prompt", "tools", "task_types"]],
                ])
        ),
    ]

    private static let agentFields = AgentDraft.shape(within: limits).properties
    private static let requiredInAgent = ["agent_id", "name", "built_in", "task_types", "tools"]
}
