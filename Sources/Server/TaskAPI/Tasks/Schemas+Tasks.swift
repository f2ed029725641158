import APICore
import APISupport
import JSON
import Storage

extension Schemas {
    static let tasks: [NamedSchema] = [
        ("Cancellation", object(["reason": reason], isClosed: true)),
        (
            "Decision",
            object(
                ["step": stepID, "reason": reason, "request": approvalRequest, "budget_usd": dollars], isClosed: true)
        ),
        ("Execution", execution),
        (
            "ExecutionList",
            object(
                [
                    "executions": list(of: reference("Execution")), "total": integer,
                    "next_cursor": nullable(string),
                ],
                required: ["executions", "total", "next_cursor"])
        ),
        ("NewTask", newTask),
        ("Progress", progress),
        ("Step", step),
        ("Task", TaskResponse.shape.schema),
        ("TaskList", taskList),
        ("Waiting", WaitingReason.shape.schema),
    ]

    private static let strings: JSONValue = ["type": "array", "items": ["type": "string"]]
    private static let reason = text(0...limits.cancelReasonBytes)
    private static let approvalRequest: JSONValue = [
        "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.approvalRequestBytes)),
        "description":
            "The `approval.request` that was reviewed. The decision is refused if the step awaits another one.",
    ]
    private static let stepID = text(1...limits.stepIDBytes)
    static let taskFailure = nullable(StoredTask.Failure.shape.schema)

    private static let execution = record([
        "step": string, "agent": string, "attempt": integer, "status": string,
        "epoch": ["type": ["integer", "null"], "description": "Log index of the assignment."], "node": nullable(string),
        "summary": nullable(string), "provider": nullable(string), "model": nullable(string),
        "tokens": tokens, "cost_usd": number, "started_at": nullable(time),
        "completed_at": nullable(time), "duration_seconds": nullable(number),
        "error_details": taskFailure,
        "tools": list(
            of: record(["name": string, "ok": boolean, "duration_seconds": number], optional: ["error": string])),
        "provider_attempts": list(
            of: record(
                ["provider": string, "outcome": string, "elapsed_ms": integer],
                optional: ["tokens": tokens, "cost_usd": number, "error": string])),
    ])

    private static let taskList = object(
        [
            "tasks": list(of: reference("Task")), "total": integer, "next_cursor": nullable(string),
            "partial": ["type": "boolean", "description": "PostgreSQL is unavailable: only live tasks are listed."],
            "status_counts": [
                "type": "object", "additionalProperties": integer,
                "description": "With `counts=true`: the tasks that match all filters except `status`, by status.",
            ],
        ], required: ["tasks", "total", "next_cursor", "partial"])

    private static let step = record([
        "id": string, "agent": string, "needs": strings, "status": string, "attempt": nullable(integer),
        "started_at": nullable(time),
        "completed_at": nullable(time),
        "checkpoints": ["type": "integer", "description": "The checkpoints that the step has; 0 once it has ended."],
        "job": nullable(record(["queue": string, "worker": nullable(string), "claims": integer])),
        "approval": nullable(stepApproval), "open_approvals": list(of: stepApproval),
    ])

    private static let stepApproval = record([
        "request": nullable(string),
        "state": ["type": "string", "enum": ["awaited", "approved", "rejected"]], "subject": nullable(string),
        "parameters": [
            "type": ["object", "null"],
            "description":
                "The step's own parameters, or the details of its request. Returned while approval is pending.",
        ],
        "decided_by": nullable(string), "reason": nullable(string), "asked_at": nullable(time),
        "decided_at": nullable(time), "expires_at": nullable(time), "budget_usd": nullable(number),
    ])

    private static let progress = record([
        "task_id": string, "status": taskStatus, "progress": ["type": "integer", "minimum": 0, "maximum": 100],
        "current_step": nullable(string), "steps": list(of: reference("Step")), "elapsed_seconds": nullable(number),
        "estimated_remaining_seconds": nullable(number), "node": nullable(string), "attempt": integer,
        "depends_on": strings, "waiting": waiting, "budget_usd": nullable(number),
        "concurrency_key": [
            "type": ["string", "null"], "description": "Returned while the task is in the live state.",
        ],
        "concurrency_limit": nullable(integer),
        "topics": [
            "type": "array", "items": string, "description": "The topics on which the task waits for a message.",
        ],
        "first_attempt": [
            "type": "integer",
            "description": "The first attempt of the current run; lower ones belong to earlier runs.",
        ],
    ])
}
