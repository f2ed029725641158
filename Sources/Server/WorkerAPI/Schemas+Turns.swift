import APICore
import APISupport
import ClusterState
import JSON

extension Schemas {
    static let turns: [NamedSchema] = [
        (
            "WorkHistory",
            underLease([:], optional: ["start": whole(HistoryPage.starts), "limit": whole(HistoryPage.requestedItems)])
        ),
        (
            "WorkNewMessages",
            underLease(
                ["name": checkpointName],
                optional: ["call": text(0...Limits.version1.callBytes), "started": leaseSeconds])
        ),
        ("WorkConversationName", underLease(conversationName, optional: ["shared": boolean])),
        ("ConversationState", record(["state": anything])),
        ("WorkHistoryPage", record(["items": list(of: anything), "start": integer, "length": integer])),
        (
            "LeasedTurn",
            record(
                [
                    "key": string, "turn": integer, "sender": string, "message": anything, "state": anything,
                    "history_length": integer, "unfinished_turns": list(of: unfinishedTurn),
                ],
                optional: ["files": files, "context": anything, "directory": record(["key": string, "packs": packs])])
        ),
    ]

    private static let conversationName: [String: JSONValue] = [
        "agent": text(1...Limits.version1.identifierBytes), "key": text(1...ConversationLimits.keyBytes),
    ]

    static let conversationTarget: JSONValue = object(
        conversationName.merging(["shared": boolean, "waits": boolean]) { $1 }, required: ["agent", "key"],
        isClosed: true)

    static let jobConversation: JSONValue = record(
        ["key": string, "turn": integer],
        optional: ["public": boolean, "start": reference("LeasedTurn"), "history_tail": list(of: anything)])

    static let conversationChange: JSONValue = object(
        [
            "state": anything, "append": boundedList(of: anything, 0...ConversationLimits.itemsPerChange),
            "replace": boolean, "directory": packs,
        ], isClosed: true)

    private static let unfinishedTurn: JSONValue = record(
        [
            "task_id": string, "status": string, "sender": string, "message": anything,
            "checkpoints": list(of: record(["name": string, "value": anything])), "omitted_checkpoints": integer,
        ], optional: ["files": files])
}
