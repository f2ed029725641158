package import APICore
package import APISupport
import Access
import HTTPTypes
import JSON

/// The caller's notifications.
package struct NotificationRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let database: HistoryReader

    package init(_ context: APIContext, database: HistoryReader) {
        self.context = context
        self.database = database
    }

    package var schemas: [NamedSchema] { Schemas.notifications }

    package var routes: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/notifications", access: .needs(.useAccount),
                operation: "list_notifications",
                summary: "List the caller's notifications: finished or waiting tasks, and pending approvals.",
                query: [.init("unread", "Only unread notifications.", Schemas.boolean)]
                    + PageRequest.parameters,
                responses: [.init(200, "One page of results, newest first.", schema: "NotificationList")],
                handler: listNotifications),
            Route(
                method: .post, path: "/api/v1/notifications/{notification_id}/read", access: .needs(.useAccount),
                operation: "mark_notification", summary: "Mark a notification as read. Idempotent.",
                headers: ["Idempotency-Key"], body: .json(schema: "Nothing", isOptional: true),
                responses: [.init(204, "Marked as read.")], handler: readNotification),
        ]
    }
}

extension Schemas {
    static let notifications: [NamedSchema] = [
        (
            "Notification",
            object(
                [
                    "notification_id": string,
                    "event": ["type": "string", "enum": ["task_completed", "task_failed", "approval_required"]],
                    "task_id": string, "title": nullable(string), "created_by": string, "step": nullable(string),
                    "agent": nullable(string), "summary": nullable(string), "reason": nullable(string),
                    "message": nullable(string), "request": nullable(string), "occurred_at": time,
                    "read_at": nullable(time),
                ], required: ["notification_id", "event", "task_id", "occurred_at", "read_at"])
        ),
        (
            "NotificationList",
            object(
                [
                    "notifications": list(of: reference("Notification")), "total": integer,
                    "next_cursor": nullable(string),
                ], required: ["notifications", "total", "next_cursor"])
        ),
    ]
}
