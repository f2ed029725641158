import APICore
import APISupport
import ClusterState
import JSON

extension Schemas {
    static let canary = nullable(record(["version": string, "percent": integer]))

    static let deployments: [NamedSchema] = [
        ("QueueDeployment", deployment), ("QueueRollback", object(["force": withoutWorker], isClosed: true)),
        ("QueueVersion", queueVersion), ("QueueVersions", queueVersions),
    ]

    static let moves: [NamedSchema] = [("TaskMove", move), ("TaskMoveReport", moveReport)]

    static let exports: [NamedSchema] = [("TaskExport", export)]

    private static let withoutWorker: JSONValue = [
        "type": "boolean", "description": "Deploy the version even if it has no worker.",
    ]

    private static let deployment = object(
        ["version": workerVersion, "percent": whole(1...100), "force": withoutWorker], required: ["version"],
        isClosed: true)

    private static let queueVersion = record([
        "version": nullable(string), "workers": integer, "running": integer,
        "percent": ["type": ["integer", "null"], "description": "Its share of new steps; null without a deployment."],
        "queued": ["type": "integer", "description": "Steps that need a worker now."],
        "waiting": ["type": "integer", "description": "Steps that are suspended, delayed, held or await approval."],
        "can_stop": ["type": "boolean", "description": "It has no steps, and the deployment gives it no new ones."],
    ])

    private static let queueVersions = record([
        "queue": string, "current": nullable(string), "previous": nullable(string), "canary": canary,
        "versions": list(of: reference("QueueVersion")),
    ])

    private static let move = object(
        [
            "version": workerVersion, "step": text(1...limits.stepIDBytes),
            "queue": text(1...Limits.version1.identifierBytes), "from_version": nullable(workerVersion),
            "force": ["type": "boolean", "description": "Skip the dry replay."],
            "dry_run": ["type": "boolean", "description": "Only report the outcome of the dry replay."],
        ], required: ["version"], isClosed: true)

    private static let movedStep = record([
        "step": string, "from_version": nullable(string), "message": nullable(string),
        "outcome": word(MoveRoute.StepOutcome.allCases.map(\.rawValue)),
    ])

    private static let moveReport = record([
        "task_id": string, "version": string, "moved": boolean, "steps": list(of: movedStep),
    ])

    private static let export = record([
        "format": word([TaskExport.format]), "task_id": string, "status": string, "steps": list(of: exportedStep),
        "error_details": nullable(
            record(["reason": string, "message": nullable(string), "subject": nullable(string)])),
    ])

    private static let exportedStep = record([
        "job": record(jobFields.filter { $0.key != "lease" }), "checkpoints": listedCheckpoints, "approvals": approvals,
        "rejections": rejections, "open_approval": openApproval, "parts": notedParts,
        "messages": list(of: record(["topic": string, "value": anything, "sent_by": string])),
        "model_responses": list(of: exportedResponse),
        "conversation": nullable(record(["start": anything, "public": boolean, "history": list(of: anything)])),
    ])

    private static let exportedResponse = record([
        "name": string, "sequence": integer, "content_type": string, "body": string, "provider": string,
        "model": string,
        "checkpoint": string, "branch": string, "superseded": boolean,
    ])
}
