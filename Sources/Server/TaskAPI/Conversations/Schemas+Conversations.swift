import APICore
import APISupport
import JSON

extension Schemas {
    static let conversations: [NamedSchema] = [
        ("NewTurn", newTurn),
        ("Conversation", record(conversationFields.merging(["state": anything]) { $1 })),
        ("ConversationSummary", record(conversationFields)),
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
        (
            "Turn",
            record(["number": integer, "task_id": string, "sender": string, "message": anything, "created_at": time])
        ),
        ("TurnList", record(["turns": list(of: reference("Turn"))])),
    ]

    private static let conversationFields: [String: JSONValue] = [
        "agent": string, "key": string, "user": nullable(string), "team": nullable(string), "turns": integer,
        "queued_turns": ["type": "integer", "description": "The turns that are running or queued."],
        "state_lost": [
            "type": "boolean", "description": "It may be outdated, so its turns fail until that is accepted.",
        ],
        "history_length": integer, "created_at": time, "updated_at": time,
    ]

    private static var newTurn: JSONValue {
        var fields: [String: JSONValue] = [
            "value": anything, "if_busy": word(TaskSubmission.busyPolicies.keys.sorted()),
            "public": ["type": "boolean", "description": "Conversation tokens may read the turn."],
        ]
        for (name, schema) in tasks where name == "NewTask" {
            for field in TaskSubmission.turnFields { fields[field] = schema["properties"]?[field] }
        }
        return object(fields, required: ["value"], isClosed: true)
    }
}
