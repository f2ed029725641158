import Access
import HTTPTypes
import JSON

extension Handlers {
    var taskEvents: Route {
        Route(
            method: .get, path: "/api/v1/tasks/{task_id}/events", access: .needs(.readTasks), operation: "list_events",
            summary: "List a task's events. With Accept: text/event-stream, stream them until the task finishes.",
            query: [
                .init("after", "Offset of the last event that the client received.", Schemas.position),
                .init("cursor", "The next_cursor of the previous page. Alternative to after.", Schemas.position),
                .init("limit", "Maximum number of events per page.", PageRequest.limitSchema), .consistency,
            ], headers: ["Last-Event-ID", "X-Amas-Index"],
            responses: [
                .init(200, "One page of events, or the event stream.", schema: "EventList", streams: true),
                .init(204, "The task has finished and the client has all its events."),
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
                        "description": "Some events are missing because PostgreSQL is unavailable.",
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
