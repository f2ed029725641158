import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

extension NotificationRoutes {
    /// `GET /api/v1/notifications`: what the caller should know of own tasks, and of steps that wait for the caller's
    /// word.
    func listNotifications(_ call: Call) async throws(Problem) -> Answer {
        var query = try await notificationQuery(for: call)
        query.limit = try call.limit(limits)
        query.isUnreadOnly = try call.flag("unread")
        if let cursor = call.query["cursor"] {
            guard call.query["offset"] == nil else {
                throw .badRequest("cursor", "use either cursor or offset, not both")
            }
            guard let id = NotificationID(cursor) else {
                throw .badRequest("cursor", "is not a cursor returned by this API")
            }
            query.start = .after(id)
        } else {
            query.start = .offset(try call.number("offset", in: 0...limits.pageOffset) ?? 0)
        }
        let asked = query
        var list = try await database.query("notifications") { (history, cluster) async throws(StorageError) in
            try await history.notifications.list(asked, of: cluster)
        }
        if let visibility = visibility(for: call) {
            list.notifications = try await visibility.shown(list.notifications, of: \.event.record.ownership)
        }
        var answer = Answer.json { json in
            json.name("notifications")
            json.array(of: list.notifications) { json, notification in
                json.object { notification.write(to: &$0, in: cluster.state) }
            }
            json.field("total", list.total)
            json.field("next_cursor", list.next?.description)
        }
        answer.link(next: list.next?.description, of: call)
        return answer
    }

    /// `POST /api/v1/notifications/{notification_id}/read`
    func readNotification(_ call: Call) async throws(Problem) -> Answer {
        if !call.body.isEmpty { _ = try object(call.body, fields: []) }
        let query = try await notificationQuery(for: call)
        guard let id = NotificationID(call.parameters[0]) else { throw noNotification }
        let isFound = try await database.query("notifications") { (history, cluster) async throws(StorageError) in
            try await history.notifications.markRead(id, by: query, of: cluster)
        }
        guard isFound else { throw noNotification }
        return nothing()
    }

    /// Those that the caller has, without what is about tasks that the policy hides.
    private func notificationQuery(for call: Call) async throws(Problem) -> NotificationQuery {
        let caller = call.caller
        var query = NotificationQuery(
            tenant: caller.tenant, reader: caller.name,
            decidesForOthers: caller.may(.approveSteps) && caller.reachesAllTasks)
        if let visibility = visibility(for: call) { query.hiddenCreators = try await hiddenCreators(visibility, call) }
        query.scope = caller.scope
        return query
    }

    private var noNotification: Problem { Problem(.notFound, "notification not found") }
}

extension StoredNotification {
    fileprivate func write(to json: inout JSONWriter, in state: ClusterState) {
        let record = event.record
        json.field("notification_id", id.description)
        json.field("event", record.kind.name)
        json.field("task_id", record.taskID)
        json.field("title", title)
        json.field("created_by", record.createdBy)
        json.field("step", record.stepID.isEmpty ? nil : record.stepID)
        json.field("request", state.approvalRequestID(of: record))
        json.field("agent", record.agent.isEmpty ? nil : record.agent)
        json.field("summary", record.summary.isEmpty ? nil : record.summary)
        json.field("reason", record.hasFailure ? record.failure.reason?.name : nil)
        json.field("message", record.failure.message.isEmpty ? nil : record.failure.message)
        json.field("occurred_at", WallTime(unsigned: record.occurredWall).rfc3339)
        json.field("read_at", readAt?.rfc3339)
    }
}
