import ClusterState
public import Postgres
import Telemetry

/// Reads what users should know of, and keeps what they have read.
public struct NotificationQueries: Sendable {
    private let pool: PostgresPool
    private let limits: StorageLimits
    private let writer: DirectWriter

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits(), writer: DirectWriter? = nil) {
        self.pool = pool
        self.limits = limits
        self.writer = writer ?? DirectWriter(pool: pool)
    }

    /// A page. The newest come a moment after they have happened.
    ///
    /// - Throws: `invalidQuery`, `unavailable`, `foreignDatabase`, `newerGeneration`, `notMigrated`, `failed`.
    public func list(
        _ query: NotificationQuery, of cluster: ClusterIdentity
    ) async throws(StorageError) -> NotificationList {
        guard (1...limits.pageEvents).contains(query.limit) else { throw .invalidQuery(field: "limit") }
        if case .offset(let offset) = query.start, !(0...limits.offset).contains(offset) {
            throw .invalidQuery(field: "offset")
        }
        let rows = try await pool.rows(
            NotificationSQL.page(query), of: cluster, operation: "notifications_read", timeout: limits.readDeadline)
        var list = NotificationList(notifications: [], total: 0, next: nil)
        do throws(PostgresError) {
            for row in rows {
                list.total = try row.unsigned("total")
                // Without any there is a row all the same, for the total.
                guard let revision: UInt64 = try row.optional("revision") else { continue }
                list.notifications.append(
                    try StoredNotification(row, revision: Revision(rawValue: revision), tenant: query.tenant))
            }
        } catch {
            throw StorageError(error)
        }
        if list.notifications.count > query.limit {
            list.notifications.removeLast()
            list.next = list.notifications.last?.id
        }
        return list
    }

    /// Remembers that the reader has read one. Doing so again changes nothing.
    ///
    /// - Returns: false if the reader has none of this id.
    /// - Throws: what `list` throws.
    public func markRead(
        _ id: NotificationID, by query: NotificationQuery, of cluster: ClusterIdentity
    ) async throws(StorageError) -> Bool {
        let mark = NotificationSQL.mark(id, query, cluster)
        let rows = try await pool.rows(mark, of: cluster, operation: "notification_mark", timeout: limits.readDeadline)
        let found = try rows.decoded { (row) throws(PostgresError) in try row.decode("found", as: Bool.self) }
        guard found.contains(true) else { return false }
        // Only the mark of an existing event gets a receipt, because its rewrite waits for that event.
        var write = DirectWrite(.readMarks, [mark])
        write.prerequisite = .events(through: id.revision.stored)
        try await writer.commit(write, of: cluster, operation: "notification_mark", timeout: limits.readDeadline)
        return true
    }
}

extension StoredNotification {
    fileprivate init(_ row: PostgresRow, revision: Revision, tenant: String) throws(PostgresError) {
        let taskID: String = try row.decode("task_id")
        guard let task = TaskKey(tenant: tenant, id: taskID) else {
            throw .undecodable(column: "task_id", .malformed)
        }
        let read: PostgresTimestamp? = try row.decode("read_at")
        self.init(
            id: NotificationID(revision: revision, ordinal: try row.unsigned("ordinal")),
            event: try StoredEvent(row, of: task), title: try row.decode("title"),
            readAt: read.map { WallTime(microsecondsSince1970: $0.microsecondsSinceUnixEpoch) })
    }
}
