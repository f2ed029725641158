import APICore
import APISupport
import ClusterState
import JSON

extension Schemas {
    static let waits: [NamedSchema] = [
        ("WorkWait", workWait), ("WorkSpawn", workSpawn), ("WorkSend", workSend),
        ("WaitStatus", waitStatus),
        ("WorkChildren", underLease(["task_ids": boundedList(of: childID, 1...WorkRoutes.childrenPerRead)])),
        ("ChildOutcomes", record(["tasks": list(of: ["anyOf": [childOutcome, ["type": "null"]]])])),
        ("WorkJoin", workJoin), ("JoinStatus", record(["ready": boolean, "value": joinOutcome])),
        ("CancellingLeases", record(["cancelling": list(of: integer)])),
    ]

    private static let waitStatus = record([
        "ready": boolean, "value": waitOutcome, "seconds_left": nullable(number),
        "ready_epoch_seconds": nullable(number),
    ])

    static let waitSeconds: JSONValue = [
        "type": "number", "minimum": 0, "maximum": .integer(Int64(WorkRoutes.longestWaitSeconds)),
    ]

    static func boundedList(of item: JSONValue, _ count: ClosedRange<Int>) -> JSONValue {
        [
            "type": "array", "items": item, "minItems": .integer(Int64(count.lowerBound)),
            "maxItems": .integer(Int64(count.upperBound)),
        ]
    }

    private static let childID: JSONValue = text(1...Limits.version1.identifierBytes)

    private static let workWait: JSONValue = underLease(
        ["name": checkpointName],
        optional: [
            "call": text(0...Limits.version1.callBytes), "started": leaseSeconds,
            "topics": boundedList(of: topic, 0...Limits.version1.topicsPerWait),
            "children": boundedList(of: childID, 0...Limits.version1.childrenPerTask), "any": boolean,
            "seconds": waitSeconds, "until": time, "take": boolean, "receive": boolean, "approval": awaitedApproval,
        ])

    private static let workJoin: JSONValue = underLease(
        ["name": checkpointName, "children": boundedList(of: childID, 1...Limits.version1.childrenPerTask)],
        optional: ["call": text(0...Limits.version1.callBytes), "started": leaseSeconds])

    private static let joinOutcome: JSONValue = nullable(
        record(
            ["kind": word(["children", "cancelled"])],
            optional: ["tasks": list(of: ["anyOf": [childOutcome, ["type": "null"]]])]))

    private static let awaitedApproval: JSONValue = object(
        [
            "name": checkpointName, "subject": text(1...Limits.version1.messageBytes), "details": ["type": "object"],
            "public": boolean,
        ],
        required: ["name"], isClosed: true)

    private static let waitOutcome: JSONValue = nullable(
        record(
            ["kind": word(["message", "children", "timeout", "cancelled", "approval"])],
            optional: [
                "topic": string, "value": anything, "sent_by": string, "task_id": string, "approved": boolean,
                "decided_by": string, "reason": string,
            ]))

    private static let workSpawn: JSONValue = underLease(
        [
            "name": checkpointName,
            "task": [
                "type": "object",
                "description": .string("These fields of NewTask: " + ChildSubmission.fields.joined(separator: ", ")),
            ],
        ], optional: ["call": text(0...Limits.version1.callBytes), "started": leaseSeconds, "detached": boolean])

    private static let workSend: JSONValue = underLease(
        [
            "name": checkpointName,
            "message": [
                "type": "object",
                "description": .string(
                    "These fields of NewTurn: " + ChildSubmission.reportFields.joined(separator: ", ")),
            ],
        ], optional: ["call": text(0...Limits.version1.callBytes), "started": leaseSeconds, "to": conversationTarget])

    private static let childOutcome: JSONValue = childRecord(with: [
        "result": anything, "summary": nullable(string), "error_details": anything,
    ])

}
