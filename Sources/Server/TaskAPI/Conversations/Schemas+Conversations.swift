import APICore
import APISupport
import JSON

extension Schemas {
    static let conversations: [NamedSchema] = [
        ("NewTurn", newTurn),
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
