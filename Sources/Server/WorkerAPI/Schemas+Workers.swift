import APICore
import APISupport
import ClusterState
import JSON
import Workers

extension Schemas {
    static let work: [NamedSchema] = [
        ("WorkClaim", workClaim), ("WorkHeartbeat", workHeartbeat), ("WorkCompletion", workCompletion),
        ("WorkCheckpoint", workCheckpoint), ("CheckpointPage", checkpointPage),
        (
            "Checkpoint",
            record(["name": string, "value": anything], optional: ["stored": boolean, "cancelling": boolean])
        ),
        ("WorkBatch", workBatch),
        ("BatchedResponses", record(["checkpoints": batchedResponses, "completions": batchedResponses])),
        ("WorkLease", underLease([:])),
        (
            "WorkCursor",
            underLease(
                [:], optional: ["cursor": checkpointName, "parts_from": whole(0...Int(StreamLimits.partsPerTask))])
        ),
        ("WorkName", underLease(["name": checkpointName])), ("WorkLog", underLease(["lines": logLines])),
        ("WorkUpload", underLease(["upload_id": text(1...Limits.version1.identifierBytes)])),
        ("WorkFile", underLease(["file_id": text(1...Limits.version1.identifierBytes)])),
        ("Job", record(jobFields, optional: ["conversation": jobConversation, "backtest": jobBacktest])),
        ("Jobs", record(["jobs": list(of: reference("Job"))])),
    ]

    /// An invalid body fails only its own call, so the elements can be anything.
    private static let batchedBodies: JSONValue = [
        "type": "array", "items": anything, "maxItems": .integer(Int64(WorkRoutes.callsPerBatch)),
    ]
    private static let workBatch = object(
        ["checkpoints": batchedBodies, "completions": batchedBodies], required: [], isClosed: true)
    private static let batchedResponses = list(of: record(["status": integer, "body": anything]))

    static let queues: [NamedSchema] = [
        (
            "Queue",
            record([
                "name": string, "agents": list(of: string), "waiting": integer, "delayed": integer, "running": integer,
                "workers": integer, "max_per_minute": integer, "next_waiting_since": nullable(time),
                "current_version": nullable(string), "canary": canary, "oldest_waiting_seconds": nullable(integer),
                "unclaimable": integer, "unclaimable_agents": list(of: string),
            ])
        ),
        (
            "QueueChange",
            object(
                ["max_per_minute": whole(0...Int(Limits.version1.queueStepsPerMinute))], required: ["max_per_minute"],
                isClosed: true)
        ),
        ("QueueList", page("queues", of: "Queue")),
        (
            "Worker",
            record([
                "name": string, "queues": list(of: string), "running": integer, "version": nullable(string),
                "polling": ["type": "boolean", "description": "It is asking for more steps."],
                "steps": [
                    "type": "array", "items": record(["task_id": string, "step": string, "claimed_at": time]),
                    "description": "The 20 steps that it has held longest.",
                ],
            ])
        ),
        ("WorkerList", page("workers", of: "Worker")),
    ]

    private static let lease: JSONValue = text(WorkRoutes.leaseBytes)
    static let checkpointName: JSONValue = text(1...Limits.version1.checkpointNameBytes)

    static let leaseSeconds: JSONValue = [
        "type": "number", "minimum": 0, "maximum": 315_360_000, "description": "Seconds since the claim was received.",
    ]

    static func underLease(_ fields: [String: JSONValue], optional: [String: JSONValue] = [:]) -> JSONValue {
        object(
            fields.merging(optional) { $1 }.merging(["lease": lease]) { $1 },
            required: ["lease"] + fields.keys.sorted(),
            isClosed: true)
    }

    private static let workCheckpoint: JSONValue = object(
        [
            "lease": lease, "name": checkpointName, "value": anything, "error": ["type": "object"],
            "pending": ["const": true], "call": text(0...Limits.version1.callBytes), "started": leaseSeconds,
            "ended": leaseSeconds, "tool": checkpointName, "cancel_child": text(1...Limits.version1.identifierBytes),
            "tool_call_id": checkpointName, "once": word(["started", "unknown"]), "directory": newSnapshot,
        ], required: ["lease", "name"], isClosed: true,
        others: ["oneOf": [["required": ["value"]], ["required": ["error"]], ["required": ["pending"]]]])

    private static let checkpointPage: JSONValue = record(
        [
            "checkpoints": listedCheckpoints, "approvals": approvals, "rejections": rejections,
            "next_cursor": nullable(string),
        ], optional: ["parts": notedParts, "more_parts": boolean, "open_approval": openApproval])

    static let listedCheckpoints = list(
        of: record(
            ["name": string, "call": nullable(string), "sequence": integer],
            optional: [
                "value": anything, "error": ["type": "object"], "value_bytes": integer, "pending": boolean,
                "discarded": boolean, "follows_dropped_message": boolean,
                "once": word(["started", "unknown", "settled"]), "directory": record(["packs": packs]),
            ]))

    static let notedParts = list(of: record(["name": string, "note": string]))

    static let openApproval = nullable(
        record(["name": string, "subject": string, "details": ["type": "object"], "sequence": integer]))

    private static let replayOutcome = object(
        [
            "outcome": word(WorkRoutes.replayOutcomes.keys.sorted()), "message": text(0...WorkRoutes.outputBytes),
            "calls": boundedList(of: reportedCall, 0...WorkRoutes.reportedCalls),
            "hidden": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "untested": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "skipped": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "swapped": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...2), "code_changed": boolean,
            "changed": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "ran": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "varied": boundedList(of: text(WorkRoutes.reportedNameBytes), 0...WorkRoutes.reportedCalls),
            "stream": reportedStream,
        ],
        required: ["outcome"], isClosed: true)

    static let approvals: JSONValue = [
        "type": "object", "description": "The approved requests, by name.",
        "additionalProperties": record(
            ["subject": string, "details": ["type": "object"], "approved_by": string, "reason": string],
            optional: ["sequence": integer]),
    ]

    static let rejections: JSONValue = [
        "type": "object", "description": "The rejected requests that had return_rejection, by name.",
        "additionalProperties": record([
            "subject": string, "details": ["type": "object"], "rejected_by": string, "reason": string,
            "timed_out": boolean, "sequence": integer,
        ]),
    ]

    private static let logLines: JSONValue = [
        "type": "array", "maxItems": .integer(Int64(WorkRoutes.linesPerCall)),
        "items": object(
            [
                "number": whole(1...WorkRoutes.linesPerLease), "at": leaseSeconds, "level": logName, "logger": logName,
                "checkpoint": logName, "message": text(0...WorkRoutes.outputBytes),
                "dropped": whole(0...Int(Int32.max)), "divergence": boolean,
            ], required: ["number", "at", "message"], isClosed: true),
    ]
    private static let logName: JSONValue = text(0...Limits.version1.checkpointNameBytes)

    private static let workClaim: JSONValue = object(
        [
            "queues": [
                "type": "array", "items": text(matching: "^\(QueueName.pattern)$", example: "billing"), "minItems": 1,
                "maxItems": .integer(Int64(QueueName.limit)),
            ],
            "agents": [
                "type": "array", "items": text(1...Limits.version1.identifierBytes),
                "maxItems": .integer(Int64(Limits.version1.agents)),
                "description": "Default: all agents of the queues.",
            ],
            "protocol": whole(1...3), "version": workerVersion, "conversations": boolean, "only_backtests": boolean,
            "features": boundedList(of: text(WorkRoutes.featureBytes), 0...WorkRoutes.featuresPerClaim),
            "worker": text(1...Limits.version1.nameBytes), "max": whole(1...Limits.version1.jobsPerClaim),
            "lease_seconds": [
                "type": "integer", "minimum": 2, "maximum": .integer(WorkRoutes.longestLeaseSeconds),
                "default": .integer(WorkRoutes.defaultLeaseSeconds),
                "description": "The lease expires after this long without a heartbeat.",
            ],
        ], required: ["queues", "worker"], isClosed: true)

    private static let workHeartbeat: JSONValue = object(
        [
            "leases": [
                "type": "array", "minItems": 1, "maxItems": .integer(Int64(WorkRoutes.leasesPerHeartbeat)),
                "items": object(
                    ["lease": lease, "percent": whole(0...100), "message": text(0...1_000)], required: ["lease"],
                    isClosed: true),
            ]
        ], required: ["leases"], isClosed: true)

    private static let workCompletion: JSONValue = object(
        [
            "lease": lease, "result": anything, "summary": text(0...Limits.version1.summaryBytes),
            "output": text(0...WorkRoutes.outputBytes), "quality": ["type": "number", "minimum": 0, "maximum": 1],
            "error": object(
                [
                    "message": text(1...WorkRoutes.outputBytes), "retry": ["type": "boolean", "default": true],
                    "retry_after_seconds": ["type": "number", "minimum": 0, "maximum": 86_400],
                    "traceback": text(0...WorkRoutes.outputBytes), "diverged": boolean,
                    "outcome_unknown": checkpointName, "rejected": boolean,
                    "forget": [
                        "type": "array", "items": checkpointName,
                        "maxItems": .integer(Int64(Limits.version1.forgottenErrors)),
                    ],
                ], required: ["message"], isClosed: true),
            "approval": object(
                [
                    "name": checkpointName, "subject": text(1...Limits.version1.messageBytes),
                    "details": ["type": "object"], "timeout_seconds": waitSeconds, "return_rejection": boolean,
                    "public": boolean,
                ],
                required: ["name"], isClosed: true),
            "release": ["const": true], "wait": boundedList(of: checkpointName, 1...Limits.version1.waitsPerSuspension),
            "lines": logLines, "replay": replayOutcome, "conversation": conversationChange,
        ], required: ["lease"], isClosed: true,
        others: [
            "oneOf": [
                [
                    "anyOf": [
                        ["required": ["result"]], ["required": ["summary"]], ["required": ["output"]],
                        ["required": ["quality"]], ["required": ["replay"]],
                    ]
                ],
                ["required": ["error"]], ["required": ["approval"]], ["required": ["release"]], ["required": ["wait"]],
            ]
        ])

    static let jobFields: [String: JSONValue] = [
        "lease": ["type": "string", "description": "Names the step in the other calls, and is an API key for /v1."],
        "lease_seconds": integer, "task_id": string, "step": string, "agent": string, "queue": string,
        "attempt": ["type": "integer", "description": "Counts the claims of the step, from 1."],
        "idempotency_key": [
            "type": "string", "description": "The same for every claim of the step in this run of the task.",
        ],
        "title": string, "description": string, "task_type": string, "target": nullable(string), "created_by": string,
        "prompt": string, "model": string, "deadline": nullable(time), "budget_left_usd": nullable(number),
        "traceparent": nullable(string), "parameters": ["type": "object"],
        "inputs": ["type": "object", "description": "The results of the steps and tasks that it needs, by their IDs."],
        "checkpoints": ["type": "object"], "approvals": approvals, "has_checkpoints": boolean,
        "parent_id": nullable(string), "replay_model_calls": boolean, "cancel_grace_seconds": integer,
        "cancelling": boolean,
        "deferred": ["type": "boolean", "description": "The parameters and inputs were left out: call /work/job."],
        "version": nullable(string), "dry_replay": boolean, "recorded": boolean, "features": list(of: string),
        "overrides": list(of: string), "files": files, "customer": nullable(string),
    ]
}
