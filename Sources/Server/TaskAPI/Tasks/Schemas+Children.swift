import APICore
import APISupport
import JSON

extension Schemas {
    static let messagesAndChildren: [NamedSchema] = [
        ("NewMessage", object(["topic": topic, "value": anything], required: ["topic", "value"], isClosed: true)),
        ("SentMessage", record(["task_id": string, "topic": string])),
        ("ChildList", record(["children": list(of: listedChild), "next_cursor": nullable(string)])),
    ]

    private static let listedChild: JSONValue = childRecord(with: [
        "children": integer, "children_cost_usd": number, "created_at": time, "completed_at": nullable(time),
        "error_details": taskFailure, "waiting": nullable(reference("Waiting")),
    ])
}
