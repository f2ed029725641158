import JSON

extension Schemas {
    static let agents: [(name: String, schema: JSONValue)] = [
        ("Agent", agent), ("AgentChange", object(newAgentFields, isClosed: true)),
        (
            "AgentList",
            object(
                ["agents": list(of: reference("Agent")), "total": integer, "next_cursor": nullable(string)],
                required: ["agents", "total", "next_cursor"])
        ),
        (
            "NewAgent",
            object(
                newAgentFields.merging([
                    "agent_id": [
                        "type": "string", "pattern": "^[a-z0-9_]+$", "minLength": 1, "maxLength": 64,
                        "description": "Made from the name where it is missing.",
                    ]
                ]) { $1 }, required: ["name", "prompt", "tools", "task_types"], isClosed: true)
        ),
    ]

    private static let newAgentFields: [String: JSONValue] = [
        "name": text(1...limits.agentNameBytes), "description": text(0...limits.agentDescriptionBytes),
        "prompt": [
            "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.agentPromptBytes)),
            "description": "What its model is told.",
        ],
        "tools": [
            "type": "array", "items": ["type": "string", "minLength": 1, "examples": ["functions"]], "minItems": 1,
            "maxItems": .integer(Int64(limits.agentTools)),
            "uniqueItems": true, "description": "Tools of the agents that there are, in the order in which they run.",
        ],
        "task_types": set(
            of: text(matching: "^[a-z0-9_]{1,\(limits.taskTypeBytes)}$", example: "code_review"),
            1...limits.agentTaskTypes),
        "model": [
            "type": "string", "maxLength": .integer(Int64(limits.agentNameBytes)),
            "description": "Who is asked first, as GET /v1/models names it.",
        ],
    ]

    private static let agent = object(
        [
            "agent_id": string, "name": string, "description": string, "built_in": boolean,
            "task_types": list(of: string),
            "behind": [
                "type": "array", "items": object(["task_type": string, "agent_id": string]),
                "description": "Task types of which another agent gets the tasks that name none.",
            ],
            "tools": list(of: object(["name": string, "description": string])),
            "target": list(of: string),
            "parameters": list(of: object(["name": string, "description": string, "schema": ["type": "object"]])),
            "needs_one_of": [
                "type": "array", "items": string,
                "description": "A task gives exactly one of these; empty: none is needed.",
            ],
            "needs_any_of": [
                "type": "array", "items": string,
                "description": "A task gives at least one of these; empty: none is needed.",
            ],
            "prompt": string, "model": nullable(string), "version": integer, "created_by": string, "created_at": time,
            "updated_by": string, "updated_at": time, "revision": integer,
            "figures": [
                "anyOf": [reference("RunFigures"), ["type": "null"]],
                "description": "Of the last 10,000 runs at most, and of 30 days; where one agent is read.",
            ],
        ], required: ["agent_id", "name", "built_in", "task_types", "tools"])
}
