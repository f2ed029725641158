import APICore
import JSON

extension ClusterTools {
    /// The result of `tools/list`.
    static let definitions: [JSONValue] = [
        tool(
            "list_agents", "List the agents with the task types, targets and parameters that they take.", [:],
            output: Schemas.record(["agents": Schemas.list(of: ["type": "object"])]), hints: ["readOnlyHint": true]),
        tool(
            "submit_task",
            "Start a task and wait a bounded time for its result. If its status is not completed, failed or cancelled, poll get_task.",
            [
                "agent": described("string", "An agent_id from list_agents. Give this, task_type or both."),
                "task_type": described("string", "Without an agent, AMAS selects one that takes this type."),
                "title": described("string", "A short name for the task."),
                "description": described("string", "What the agent should do."),
                "target": described("string", "A path in the cluster's workspace, a git+https:// URL or another URL."),
                "parameters": described("object", "The agent's parameters."),
                "priority": described("integer", "From 1 (most urgent) to 10."),
                "deadline_seconds": described("number", "The task fails if it has not finished by then."),
                "budget_usd": described("number", "The most that its model calls may cost."),
                "concurrency_key": described("string", "Tasks with the same key run one at a time."),
                "idempotency_key": described(
                    "string", "A repeated call with the same key and arguments returns the first task."),
                "wait_seconds": wait(default: defaultWaitSeconds),
            ], output: task, hints: ["readOnlyHint": false, "destructiveHint": true, "idempotentHint": false]),
        tool(
            "get_task", "Get a task's status and result.",
            ["task_id": Schemas.string, "wait_seconds": wait(default: 0)],
            required: ["task_id"], output: task, hints: ["readOnlyHint": true]),
        tool(
            "cancel_task", "Cancel a task that has not finished.",
            ["task_id": Schemas.string, "reason": Schemas.string],
            required: ["task_id"], output: task,
            hints: ["readOnlyHint": false, "destructiveHint": true, "idempotentHint": true]),
    ]

    private static let task: JSONValue = Schemas.record([
        "task_id": Schemas.string, "status": Schemas.string, "summary": ["type": ["string", "null"]],
        "output": ["type": ["string", "null"], "description": "The report, in Markdown."],
        "data": ["description": "The value that a worker returned."], "error": ["type": ["object", "null"]],
        "data_file": ["type": ["object", "null"], "description": "Set if the value is too large for data."],
        "waiting": ["type": ["string", "null"], "description": "Why the task is not running."],
    ])

    private static func described(_ type: String, _ text: String) -> JSONValue {
        ["type": .string(type), "description": .string(text)]
    }

    private static func wait(default seconds: Int64) -> JSONValue {
        [
            "type": "integer", "minimum": 0, "maximum": .integer(Int64(Schemas.limits.waitSeconds)),
            "default": .integer(seconds),
            "description": "How long to wait for the task to finish.",
        ]
    }

    private static func tool(
        _ name: String, _ description: String, _ arguments: [String: JSONValue], required: [String] = [],
        output: JSONValue,
        hints: JSONValue
    ) -> JSONValue {
        [
            "name": .string(name), "description": .string(description),
            "inputSchema": Schemas.object(arguments, required: required, isClosed: true), "outputSchema": output,
            "annotations": hints,
        ]
    }
}
