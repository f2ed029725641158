import APICore
import APISupport
import ClusterState
import JSON

extension Schemas {
    static let conversations: [NamedSchema] = [
        ("NewTurn", newTurn),
        ("TurnRetry", object(["task_id": text(1...Limits.version1.identifierBytes)], isClosed: true)),
        (
            "ConversationChange",
            object(
                [
                    "revision": text(matching: "^[0-9]{1,20}$", example: "1"), "state": anything,
                    "history": list(of: anything),
                ],
                required: ["revision"], isClosed: true)
        ),
        ("Conversation", ConversationResponse.shape.schema),
        ("ConversationSummary", ConversationResponse.summary.schema),
        (
            "ConversationList",
            record([
                "conversations": list(of: reference("ConversationSummary")), "next_cursor": nullable(string),
                "unreadable": [
                    "type": "integer",
                    "description": "Conversations that this page omits because they cannot be decrypted.",
                ],
            ])
        ),
        ("ConversationHistory", record(["items": list(of: anything), "start": integer, "length": integer])),
        ("Turn", TurnResponse.shape.schema),
        ("TurnList", record(["turns": list(of: reference("Turn"))])),
    ]
}
