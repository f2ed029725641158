import APICore
import APISupport
import AgentRuntime
import ClusterState
import JSON
import Orchestration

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
        ("Task", task),
        ("TaskList", taskList),
        ("Waiting", waitingReason),
    ]

    private static let strings: JSONValue = ["type": "array", "items": ["type": "string"]]
    private static let statuses: JSONValue = [
        "type": "string", "enum": .array(TaskStatus.allCases.map { .string($0.name) }),
    ]
    private static let reason = text(0...limits.cancelReasonBytes)
    private static let approvalRequest: JSONValue = [
        "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.approvalRequestBytes)),
        "description":
            "The `approval.request` that was reviewed. The decision is refused if the step awaits another one.",
    ]
    private static let stepID = text(1...limits.stepIDBytes)
    private static let taskIDs = set(
        of: text(matching: "^[!-~]{1,64}$", example: "task_01mag7kdq5f2c0a8"), 0...limits.dependencies)

    private static let tags = set(
        of: text(matching: "^\(TaskTags.pattern)$", example: "customer:42"), 0...TaskTags.maximumCount)

    private static let newTask = object(
        [
            "title": [
                "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.titleCharacters)),
                "pattern": "[^ \\t-\\r]",
            ],
            "description": text(0...limits.descriptionCharacters),
            "task_type": taskType, "target": nullable(text(1...limits.targetBytes)),
            "secret": text(1...64), "baseline_task_id": text(1...64), "baseline_file": text(1...64),
            "callback_url": text(1...limits.targetBytes), "callback_secret": text(1...64), "run_at": time,
            "parameters": [
                "type": "object",
                "description":
                    "As declared by the agents. Where a string is expected, other JSON is passed as its text.",
            ],
            "priority": ["type": "integer", "minimum": 1, "maximum": 10, "default": 5],
            "agents": set(of: agentID, 1...limits.planSteps),
            "strategy": word(["auto", "parallel", "sequential"]),
            "selection": word(Selection.Policy.allCases.map(\.rawValue)),
            "plan": object(
                [
                    "steps": [
                        "type": "array", "minItems": 1, "maxItems": .integer(Int64(limits.planSteps)),
                        "items": planStep,
                    ]
                ], required: ["steps"], isClosed: true),
            "depends_on": taskIDs, "tags": tags,
            "auto_execute": ["type": "boolean", "default": true],
            "deadline_seconds": amount(upTo: limits.deadlineSeconds),
            "on_deadline": [
                "type": "string", "enum": ["fail", "cancel"],
                "description": "With cancel, the deadline cancels the task, so that its agents can compensate.",
            ],
            "max_attempts": whole(1...Int(limits.maxAttempts)),
            "budget_usd": dollars,
            "on_budget": [
                "type": "string", "enum": ["fail", "approval"],
                "description": "With approval, a step whose model call budget_usd does not cover waits for a person.",
            ],
            "team": newTeam, "concurrency_key": text(1...256), "concurrency_limit": whole(1...Int(limits.concurrency)),
        ], required: ["title", "task_type"], isClosed: true,
        others: [
            "examples": [["title": "A first look", "task_type": "code_analysis", "target": "."]],
            "dependentRequired": ["concurrency_limit": ["concurrency_key"]],
            // It says both already.
            "dependentSchemas": [
                "plan": ["properties": ["agents": false, "selection": false, "strategy": ["const": "auto"]]],
                "agents": ["properties": ["selection": false]],
            ],
        ])

    private static let taskType: JSONValue = [
        "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.taskTypeBytes)),
        "examples": ["code_analysis"],
    ]
    private static let agentID: JSONValue = ["type": "string", "examples": ["code_analysis"]]

    private static let planStep = object(
        [
            "id": stepID, "agent": agentID, "needs": set(of: stepID, 0...limits.planSteps),
            "parameters": ["type": "object"], "requires_approval": boolean,
        ], required: ["id", "agent"], isClosed: true)

    private static let task = record(
        [
            "task_id": string, "title": string, "description": string, "task_type": string,
            "target": nullable(string), "parameters": ["type": "object"], "priority": integer, "status": statuses,
            "strategy": ["type": "string", "enum": ["auto", "parallel", "sequential", "plan"]],
            "prediction": nullable(reference("Prediction")), "assigned_agents": strings,
            "agent_results": ["type": "object", "additionalProperties": AgentResult.schema], "result": anything,
            "summary": nullable(string), "quality_score": share, "success_rate": share,
            "duration_seconds": nullable(number), "execution_metadata": metadata,
            "error_details": taskFailure,
            "created_at": time, "updated_at": time, "started_at": nullable(time), "completed_at": nullable(time),
            "created_by": string, "team": nullable(string), "parent_id": nullable(string), "revision": integer,
            "assignee": nullable(string), "tags": strings,
        ], optional: ["waiting": waiting, "output": output, "parent_title": parentTitle])

    private static let parentTitle: JSONValue = [
        "type": "string", "description": "Returned in lists, if the task has a parent that the caller can read.",
    ]

    private static let output: JSONValue = [
        "type": ["string", "null"],
        "description": "A copy of `result.output`. Absent only with `Prefer: return=minimal`.",
    ]

    static let taskFailure = nullable(
        record(["reason": string, "message": nullable(string), "subject": nullable(string)]))

    private static let waiting: JSONValue = [
        "anyOf": [reference("Waiting"), ["type": "null"]],
        "description": "Why the task or one of its steps is not running. Returned in lists and with the progress.",
    ]

    private static let waitingReason = record([
        "reason": word(WaitingReason.Kind.allCases.map(\.rawValue)), "message": string, "task_ids": strings,
        "until": nullable(time),
    ])

    private static let metadata = record([
        "node": nullable(string), "attempt": integer, "epoch": nullable(integer), "providers": strings,
        "tokens": tokens, "cost_usd": number, "model_version": nullable(string),
        "selection_policy": nullable(word(Selection.Policy.allCases.map(\.rawValue))), "selection_propensity": share,
        "children": integer,
        "version": ["type": ["string", "null"], "description": "The worker version to which the task is pinned."],
        "children_cost_usd": ["type": "number", "description": "Of all descendants. It is not part of cost_usd."],
        "selection": [
            "type": "array", "items": string, "description": "Why these agents were selected, if AMAS selected them.",
        ],
    ])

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
        "task_id": string, "status": statuses, "progress": ["type": "integer", "minimum": 0, "maximum": 100],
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
