import AgentRuntime
import ClusterState
import JSON
import Orchestration

/// The JSON schemas of bodies and answers.
enum Schemas {
    static let all: [(name: String, schema: JSONValue)] = [
        general, models, providers, agents, deadLetters, accounts, audit, events, analytics, notifications,
        sessions, serviceLevels, providerChecks, learning, inputs, automation, graph, workers, mcp, BatchRoute.schemas,
    ].flatMap { $0 }

    private static let general: [(name: String, schema: JSONValue)] = [
        ("Cancellation", object(["reason": reason], isClosed: true)),
        ("Cluster", cluster),
        ("Decision", object(["step": stepID, "reason": reason, "request": approvalRequest], isClosed: true)),
        ("Drain", object(["drain": ["type": "boolean", "default": true]], isClosed: true)),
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
        ("Health", health),
        ("LeadershipTransfer", object(["member_id": positive], isClosed: true)),
        ("ClusterSettings", clusterSettings(of: "integer")),
        ("ClusterSettingsChange", clusterSettings(of: ["integer", "null"])),
        ("MemberChange", memberChange),
        ("NewMember", newMember),
        ("NewTask", newTask),
        ("Nothing", object([:], isClosed: true)),
        ("Problem", problem),
        (
            "ProblemKind",
            object(["type": string, "title": string, "status": integer, "retry_after_seconds": nullable(integer)])
        ),
        ("Progress", progress),
        ("Replacement", replacement),
        ("Status", object(["status": string])),
        ("Step", step),
        ("Task", task),
        ("TaskList", taskList),
        ("Waiting", waitingReason),
        ("Trace", object(["resourceSpans": list(of: ["type": "object"])], required: ["resourceSpans"])),
    ]

    /// What the handlers go by.
    static let limits = APILimits()

    static let string: JSONValue = ["type": "string"]
    static let filled: JSONValue = ["type": "string", "minLength": 1]
    /// In the log, or among its events.
    static let position = text(matching: #"^[0-9]+\.[0-9]+$"#, example: "0.0")
    static let integer: JSONValue = ["type": "integer"]
    static let positive: JSONValue = ["type": "integer", "minimum": 1]
    static let number: JSONValue = ["type": "number"]
    static let dollars = amount(upTo: limits.budgetUSD)
    static let boolean: JSONValue = ["type": "boolean"]
    static let time: JSONValue = ["type": "string", "format": "date-time"]
    private static let strings: JSONValue = ["type": "array", "items": ["type": "string"]]
    static let anything: JSONValue = [:]
    static let share: JSONValue = ["type": ["number", "null"], "minimum": 0, "maximum": 1]
    private static let statuses: JSONValue = [
        "type": "string", "enum": .array(TaskStatus.allCases.map { .string($0.name) }),
    ]

    static func reference(_ name: String) -> JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }

    static func text(_ bytes: ClosedRange<Int>) -> JSONValue {
        [
            "type": "string", "minLength": .integer(Int64(bytes.lowerBound)),
            "maxLength": .integer(Int64(bytes.upperBound)),
        ]
    }

    static func text(matching pattern: String, example: String) -> JSONValue {
        ["type": "string", "pattern": .string(pattern), "examples": [.string(example)]]
    }

    static func whole(_ range: ClosedRange<Int>) -> JSONValue {
        ["type": "integer", "minimum": .integer(Int64(range.lowerBound)), "maximum": .integer(Int64(range.upperBound))]
    }

    /// Above zero.
    static func amount(upTo maximum: Double) -> JSONValue {
        ["type": "number", "exclusiveMinimum": 0, "maximum": .number(maximum)]
    }

    /// - Parameter items: each is there once.
    static func set(of items: JSONValue, _ count: ClosedRange<Int>) -> JSONValue {
        [
            "type": "array", "items": items, "minItems": .integer(Int64(count.lowerBound)),
            "maxItems": .integer(Int64(count.upperBound)), "uniqueItems": true,
        ]
    }

    static func list(of items: JSONValue) -> JSONValue { ["type": "array", "items": items] }

    static func nullable(_ schema: JSONValue) -> JSONValue { ["anyOf": .array([schema, ["type": "null"]])] }

    /// - Parameter others: further keywords.
    static func object(
        _ properties: [String: JSONValue], required: [String] = [], isClosed: Bool = false,
        others: [String: JSONValue] = [:]
    ) -> JSONValue {
        var schema = others
        schema["type"] = "object"
        schema["properties"] = JSONValue(members: properties)
        if !required.isEmpty { schema["required"] = .array(required.map { .string($0) }) }
        if isClosed { schema["additionalProperties"] = false }
        return JSONValue(members: schema)
    }

    /// An object that always has all these properties, and may have the optional ones.
    static func record(_ properties: [String: JSONValue], optional: [String: JSONValue] = [:]) -> JSONValue {
        object(properties.merging(optional) { $1 }, required: properties.keys.sorted())
    }

    static let tokens = record(["input": integer, "output": integer])

    private static let reason = text(0...limits.cancelReasonBytes)
    private static let approvalRequest: JSONValue = [
        "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.approvalRequestBytes)),
        "description": "The `approval.request` that was reviewed. The decision is refused if the step awaits another one.",
    ]
    private static let stepID = text(1...limits.stepIDBytes)
    private static let taskIDs = set(
        of: text(matching: "^[!-~]{1,64}$", example: "task_01mag7kdq5f2c0a8"), 0...limits.dependencies)

    private static let newTask = object(
        [
            "title": [
                "type": "string", "minLength": 1, "maxLength": .integer(Int64(limits.titleCharacters)),
                "pattern": "[^ \\t-\\r]",
            ],
            "description": text(0...limits.descriptionCharacters),
            "task_type": taskType, "target": nullable(text(1...limits.targetBytes)),
            "secret": text(1...64), "baseline_task_id": text(1...64),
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
            "depends_on": taskIDs,
            "auto_execute": ["type": "boolean", "default": true],
            "deadline_seconds": amount(upTo: limits.deadlineSeconds),
            "max_attempts": whole(1...Int(limits.maxAttempts)),
            "budget_usd": dollars,
            "concurrency_key": text(1...256), "concurrency_limit": whole(1...Int(limits.concurrency)),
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
            "output": nullable(string), "summary": nullable(string), "quality_score": share, "success_rate": share,
            "duration_seconds": nullable(number), "execution_metadata": metadata,
            "error_details": failure,
            "created_at": time, "updated_at": time, "started_at": nullable(time), "completed_at": nullable(time),
            "created_by": string, "revision": integer,
        ], optional: ["waiting": waiting])

    private static let failure = nullable(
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
        "error_details": failure,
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
        "approval": nullable(
            record([
                "request": nullable(string),
                "state": ["type": "string", "enum": ["awaited", "approved", "rejected"]], "subject": nullable(string),
                "parameters": [
                    "type": ["object", "null"],
                    "description":
                        "The step's own parameters, or the details of its request. Returned while approval is pending.",
                ],
                "decided_by": nullable(string), "reason": nullable(string), "asked_at": nullable(time),
                "decided_at": nullable(time),
            ])),
    ])

    private static let progress = record([
        "task_id": string, "status": statuses, "progress": ["type": "integer", "minimum": 0, "maximum": 100],
        "current_step": nullable(string), "steps": list(of: reference("Step")), "elapsed_seconds": nullable(number),
        "estimated_remaining_seconds": nullable(number), "node": nullable(string), "attempt": integer,
        "depends_on": strings, "waiting": waiting,
        "concurrency_key": ["type": ["string", "null"], "description": "Returned while the task is in the live state."],
        "concurrency_limit": nullable(integer),
        "first_attempt": [
            "type": "integer",
            "description": "The first attempt of the current run; lower ones belong to earlier runs.",
        ],
    ])

    private static let problem = object(
        [
            "type": string, "title": string, "status": integer, "detail": string, "instance": string,
            "request_id": string, "errors": list(of: record(["field": string, "message": string])),
            "error": [
                "type": "object", "description": "Only under /v1, for OpenAI API clients.",
                "properties": ["message": string, "type": string, "code": string, "param": nullable(string)],
            ],
        ], required: ["type", "title", "status", "request_id"])

    private static let health = record([
        "status": ["type": "string", "enum": ["ok", "degraded", "down"]], "node": nullable(string), "version": string,
        "time": time, "draining": boolean,
        "components": list(of: record(["name": string, "status": string, "detail": nullable(string)])),
    ])

    private static let cluster = record([
        "cluster_id": nullable(string), "generation": integer, "machine_version": integer, "term": integer,
        "leader": nullable(string), "node": string, "role": string, "ready": boolean,
        "unready_reason": nullable(string), "has_quorum": boolean, "failure_tolerance": integer,
        "seen_by": [
            "type": "string",
            "description": "Source of this membership view: the leader, or this node if there is no leader.",
        ],
        "seen_seconds_ago": number, "members": list(of: member), "total": integer, "next_cursor": nullable(string),
        "changing": [
            "type": "array", "items": integer, "description": "Members that have not reached their target role.",
        ],
        "waits_for": nullable(string), "alarms": list(of: record(["alarm": string, "member": string])),
        "indices": ["type": "object"], "state_hash": string,
        "tasks": ["type": "object", "additionalProperties": integer],
    ])

    private static let newMemberFields: [String: JSONValue] = [
        "member_id": positive, "peer_address": text(matching: "^.+:[0-9]{1,5}$", example: "10.0.0.4:7121"),
        "name": text(1...limits.memberNameBytes),
    ]

    private static let newMember = object(
        newMemberFields.merging(["role": ["type": "string", "enum": ["voter", "gateway"], "default": "voter"]]) { $1 },
        required: ["member_id", "peer_address"], isClosed: true)

    private static let replacement: JSONValue = [
        "anyOf": [
            object(newMemberFields, required: ["member_id", "peer_address"], isClosed: true),
            object(
                [
                    "incarnation": [
                        "type": "string", "pattern": "^[0-9a-fA-F]{1,16}$",
                        "description":
                            "Incarnation of the same member's new data directory, as printed by `amas init`.",
                    ]
                ], required: ["incarnation"], isClosed: true),
        ]
    ]

    private static let memberChange = object([
        "member_ids": list(of: integer), "done": boolean, "waits_for": nullable(string),
        "voters": ["type": "integer", "description": "Number of voters after the change."],
        "tolerance_before": [
            "type": "integer", "description": "Number of additional voter failures that the cluster tolerates now.",
        ],
        "tolerance": [
            "type": "integer", "description": "Number of voter failures that the cluster tolerates after the change.",
        ],
    ])

    private static let member = record([
        "member_id": integer, "name": string,
        "role": ["type": "string", "enum": .array(MemberStatus.Role.allCases.map { .string("\($0)") })],
        "leader": boolean, "self": boolean,
        "status": ["type": "string", "enum": .array(MemberStatus.Condition.allCases.map { .string("\($0)") })],
        "reachable": boolean,
        "waits_for": [
            "type": ["string", "null"], "description": "What prevents the member from reaching its target role.",
        ],
        "availability": [
            "type": ["string", "null"],
            "description": "Whether the member is assigned tasks, according to the replicated state.",
        ],
        "peer_address": nullable(string), "http_address": nullable(string), "version": nullable(string),
        "machine_version_max": nullable(integer), "boot_id": nullable(integer), "slots": nullable(integer),
        "used_slots": nullable(integer), "match_index": nullable(integer), "lag_entries": nullable(integer),
        "last_contact_seconds": nullable(number), "round_trip_seconds": nullable(number),
    ])
}
