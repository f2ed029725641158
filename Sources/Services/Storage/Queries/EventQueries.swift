public import ClusterState
public import Postgres
import Raft
import Telemetry

/// An event that PostgreSQL keeps, as the live state had it.
public struct StoredEvent: Sendable, Equatable {
    public let offset: EventOffset
    public let record: EventRecord
}

/// Reads what has happened to tasks, also long ago.
public final class EventQueries: Sendable {
    private let pool: PostgresPool
    private let limits: StorageLimits

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits()) {
        self.pool = pool
        self.limits = limits
    }

    /// Events of a task in order. The newest come a moment after they have happened.
    ///
    /// - Parameters:
    ///   - after: that of the last event which the caller has; nil for all from the first on.
    ///   - limit: 1 to 1,000.
    /// - Throws: `invalidQuery`, `unavailable`, `foreignDatabase`, `newerGeneration`, `notMigrated`, `failed`.
    public func events(
        of task: TaskKey, after: EventOffset?, limit: Int, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [StoredEvent] {
        guard (1...limits.pageEvents).contains(limit) else { throw .invalidQuery(field: "limit") }
        let start = after ?? .zero
        // Offsets have no generation: those of one task are in order without it.
        let statement = PostgresStatement(
            """
            SELECT e.revision, e.ordinal, e.kind, e.occurred_at, e.data
            FROM (SELECT *, revision & 281474976710655 AS index FROM task_events WHERE tenant = $1 AND task_id = $2) e
            WHERE (e.index, e.ordinal) > ($3::bigint, $4::bigint) ORDER BY e.index, e.ordinal LIMIT $5
            """,
            [
                .text(task.tenant.storable), .text(task.id), .int8(Int64(clamping: start.index.rawValue)),
                .int8(Int64(start.ordinal)), .int8(Int64(limit)),
            ])
        let rows = try await pool.rows(
            statement, of: cluster, operation: "events_read", timeout: limits.readDeadline)
        return try rows.decoded { (row) throws(PostgresError) in try StoredEvent(row, of: task) }
    }

    /// Whether events of a task may be missing for good: they left the live state while PostgreSQL was away, or
    /// retention has deleted them.
    ///
    /// - Throws: what `events` throws.
    public func isIncomplete(
        _ task: TaskKey, of cluster: ClusterIdentity
    ) async throws(StorageError) -> Bool {
        // A task whose beginning is not there may have begun in any gap before its end.
        let statement = PostgresStatement(
            """
            SELECT EXISTS (
                SELECT FROM tasks t JOIN task_event_gaps g ON g.after_revision < t.revision
                WHERE t.tenant = $1 AND t.task_id = $2 AND g.through_revision >= coalesce((
                    SELECT min(e.revision) FROM task_events e
                    WHERE e.tenant = $1 AND e.task_id = $2 AND e.kind = $3), 0)
            ) OR NOT EXISTS (SELECT FROM task_events e WHERE e.tenant = $1 AND e.task_id = $2 AND e.kind = $3) AS has_gap
            """, [.text(task.tenant.storable), .text(task.id), .text(EventKind.taskCreated.name)])
        let rows = try await pool.rows(
            statement, of: cluster, operation: "events_gaps", timeout: limits.readDeadline)
        return try rows.decoded { (row) throws(PostgresError) in try row.decode("has_gap", as: Bool.self) }
            .contains(true)
    }
}

extension StoredEvent {
    /// - Parameter row: of `task_events`.
    init(_ row: PostgresRow, of task: TaskKey) throws(PostgresError) {
        let revision = Revision(rawValue: try row.unsigned("revision"))
        let name: String = try row.decode("kind")
        guard let kind = EventKind.allCases.first(where: { $0.name == name }),
            let code = EventKindCode(rawValue: Int(kind.rawValue)),
            var record = EventData.record(try row.decode("data"))
        else { throw .undecodable(column: "data", .malformed) }
        record.kindCode = code
        record.tenant = task.tenant
        record.taskID = task.id
        record.revision = revision.rawValue
        record.occurredWall = UInt64(clamping: try row.time("occurred_at").microsecondsSince1970)
        self.init(offset: EventOffset(index: revision.index, ordinal: try row.unsigned("ordinal")), record: record)
    }
}
