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
        ("WorkHistoryPage", record(["items": list(of: anything), "start": integer, "length": integer])),
        (
            "LeasedTurn",
            record(
                [
                    "key": string, "turn": integer, "sender": string, "message": anything, "state": anything,
                    "history_length": integer, "unfinished_turns": list(of: unfinishedTurn),
                ], optional: ["files": files, "directory": record(["key": string, "packs": packs])])
        ),
    ]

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
