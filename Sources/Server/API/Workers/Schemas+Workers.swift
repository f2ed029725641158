import APICore
import ClusterState
import JSON
import Workers

extension Schemas {
    static let work: [NamedSchema] = [
        ("WorkClaim", workClaim), ("WorkHeartbeat", workHeartbeat), ("WorkCompletion", workCompletion),
        (
            "WorkCheckpoint",
            object(
                ["lease": lease, "name": checkpointName, "value": anything], required: ["lease", "name", "value"],
                isClosed: true)
        ),
        ("Checkpoint", record(["name": string, "value": anything])),
        ("Job", job), ("Jobs", record(["jobs": list(of: reference("Job"))])),
    ]

    static let queues: [NamedSchema] = [
        (
            "Queue",
            record([
                "name": string, "agents": list(of: string), "waiting": integer, "delayed": integer, "running": integer,
                "workers": integer, "next_waiting_since": nullable(time),
            ])
        ),
        ("QueueList", page("queues", of: "Queue")),
        (
            "Worker",
            record([
                "name": string, "queues": list(of: string), "running": integer,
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
    private static let checkpointName: JSONValue = text(1...Limits.version1.checkpointNameBytes)

    private static let workClaim: JSONValue = object(
        [
            "queues": [
                "type": "array", "items": text(matching: "^\(QueueName.pattern)$", example: "billing"), "minItems": 1,
                "maxItems": .integer(Int64(QueueName.limit)),
            ],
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
                ], required: ["message"], isClosed: true),
            "approval": object(
                [
                    "name": checkpointName, "subject": text(1...Limits.version1.messageBytes),
                    "details": ["type": "object"],
                ],
                required: ["name"], isClosed: true),
            "release": ["const": true],
        ], required: ["lease"], isClosed: true,
        others: [
            "oneOf": [
                [
                    "anyOf": [
                        ["required": ["result"]], ["required": ["summary"]], ["required": ["output"]],
                        ["required": ["quality"]],
                    ]
                ],
                ["required": ["error"]], ["required": ["approval"]], ["required": ["release"]],
            ]
        ])

    private static let job: JSONValue = record([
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
        "checkpoints": ["type": "object"],
        "approvals": [
            "type": "object", "description": "The approved requests, by name.",
            "additionalProperties": record([
                "subject": string, "details": ["type": "object"], "approved_by": string, "reason": string,
            ]),
        ],
    ])
}
