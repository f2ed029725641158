import APICore
import APISupport
import ClusterState
import JSON
import Workers

extension Schemas {
    static let agents: [NamedSchema] = [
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
                        "description": "Default: derived from the name.",
                    ]
                ]) { $1 }, required: ["name"], isClosed: true,
                others: [
                    "if": ["required": ["queue"], "properties": ["queue": ["type": "string"]]],
                    "then": ["properties": ["tools": false, "max_turns": false]],
                    "else": ["required": ["prompt", "tools", "task_types"]],
                ])
        ),
    ]

    private static let newAgentFields: [String: JSONValue] = [
        "name": text(1...limits.agentNameBytes), "description": text(0...limits.agentDescriptionBytes),
        "prompt": [
            "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.agentPromptBytes)),
            "description": "Instructions for the agent's model.",
        ],
        "tools": [
            "type": "array", "items": ["type": "string", "minLength": 1, "examples": ["functions"]], "minItems": 1,
            "maxItems": .integer(Int64(limits.agentTools)),
            "uniqueItems": true,
            "description": "Tools of existing agents, in execution order, and MCP tools as SERVER/TOOL or SERVER/*.",
        ],
        "task_types": set(
            of: text(matching: "^[a-z0-9_]{1,\(limits.taskTypeBytes)}$", example: "code_review"),
            1...limits.agentTaskTypes),
        "queue": [
            "anyOf": [text(matching: "^\(QueueName.pattern)$", example: "billing"), ["type": "null"]],
            "description":
                "Workers of this queue run the agent. It then has no tools, and its default task type is its ID.",
        ],
        "child_task_types": set(
            of: text(matching: "^[a-z0-9_]{1,\(limits.taskTypeBytes)}$", example: "code_review"),
            0...Limits.version1.childTaskTypes),
        "cancel_grace_seconds": whole(0...Int(Limits.version1.cancelGraceSeconds)),
        "conversation": ["type": "boolean", "description": "The agent runs only the turns of conversations."],
        "idle_seconds": whole(0...Int(ConversationLimits.idleSeconds)),
        "record_days": whole(0...Int(BacktestLimits.recordDays)),
        "replay_model_calls": [
            "type": "boolean", "description": "Model calls that a worker makes with its lease are checkpoints.",
        ],
        "team": newTeam,
        "shared": [
            "type": "boolean",
            "description": "All teams may see it and give it tasks. Only an administrator sets this.",
        ],
        "max_turns": [
            "type": "integer", "minimum": 2, "maximum": .integer(limits.agentTurns),
            "description": "Model turns of an agent with MCP tools. Default: 25.",
        ],
        "model": [
            "type": "string", "maxLength": .integer(Int64(limits.agentNameBytes)),
            "description": "Preferred model, as listed by GET /v1/models.",
        ],
    ]

    private static let agent = object(
        [
            "agent_id": string, "name": string, "description": string, "built_in": boolean,
            "task_types": list(of: string),
            "behind": [
                "type": "array", "items": record(["task_type": string, "agent_id": string]),
                "description": "Task types for which another agent comes first, unless selection is learned.",
            ],
            "tools": list(of: record(["name": string, "description": string])),
            "target": list(of: string),
            "parameters": list(of: record(["name": string, "description": string, "schema": ["type": "object"]])),
            "needs_one_of": [
                "type": "array", "items": string,
                "description": "A task must set exactly one of these. Empty: none is required.",
            ],
            "needs_any_of": [
                "type": "array", "items": string,
                "description": "A task must set at least one of these. Empty: none is required.",
            ],
            "takes_any_input": [
                "type": "boolean", "description": "It also accepts undeclared parameters and any target.",
            ],
            "team": nullable(string), "shared": boolean, "queue": nullable(string), "max_turns": nullable(integer),
            "child_task_types": list(of: string), "cancel_grace_seconds": integer, "replay_model_calls": boolean,
            "record_days": integer,
            "conversation": boolean, "idle_seconds": integer,
            "prompt": string, "model": nullable(string), "version": integer, "created_by": string, "created_at": time,
            "updated_by": string, "updated_at": time, "revision": integer,
            "figures": [
                "anyOf": [reference("RunFigures"), ["type": "null"]],
                "description":
                    "Statistics of up to 10,000 runs in the last 30 days. Returned when a single agent is read.",
            ],
        ], required: ["agent_id", "name", "built_in", "task_types", "tools"])
}
