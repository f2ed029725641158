import Access
import HTTPTypes
import JSON

extension Handlers {
    var taskEvents: Route {
        Route(
            method: .get, path: "/api/v1/tasks/{task_id}/events", access: .needs(.readTasks), operation: "list_events",
            summary: "What has happened to a task; with Accept: text/event-stream also what happens until its end.",
            query: [
                .init("after", "The offset of the last event that the client has.", Schemas.position),
                .init("cursor", "The next_cursor of the page before; instead of after.", Schemas.position),
                .init("limit", "The most events of a page.", PageRequest.limitSchema), .consistency,
            ], headers: ["Last-Event-ID", "X-Amas-Index"],
            responses: [
                .init(200, "A page, or the stream.", schema: "EventList", streams: true),
                .init(204, "The client has all events of a task that has ended."),
            ], handler: listEvents)
    }
}

extension Schemas {
    static let events: [(name: String, schema: JSONValue)] = [
        ("Event", event),
        (
            "EventList",
            object(
                [
                    "events": list(of: reference("Event")), "total": integer, "next_cursor": nullable(string),
                    "partial": [
                        "type": "boolean",
                        "description": "Events are missing that only PostgreSQL has, which cannot be asked.",
                    ],
                ], required: ["events", "total", "next_cursor", "partial"])
        ),
    ]

    /// One of a stream, as its lines say.
    static let sentEvent = object(["event": string, "id": string, "data": string], required: ["data"])

    /// As WebSocket clients get it.
    private static let event = object(
        [
            "type": ["const": "event"], "event": string, "channel": string, "offset": string, "epoch": string,
            "task_id": nullable(string), "occurred_at": time, "data": ["type": "object"],
            "traceparent": nullable(string),
        ], required: ["type", "event", "channel", "offset", "epoch", "occurred_at", "data"])
}
