public import ClusterState
import Postgres
import Telemetry

extension TaskQueries {
    /// The failed tasks that match a filter: PostgreSQL's, and those of `live` that PostgreSQL does not have yet.
    ///
    /// - Throws: the same errors as `list`.
    public func failures(
        _ filter: TaskFilter, over live: ClusterState, within bounds: ErrorGroupLimits = ErrorGroupLimits()
    ) async throws(StorageError) -> FailureSamples {
        guard let cluster = ClusterIdentity(live) else { return FailureSamples(samples: [], isTruncated: false) }
        var failed = filter
        failed.status = .failed
        let overlay = try LiveOverlay(failed, of: live, limits: limits)
        return try await Snapshot.read(
            pool, of: cluster, through: live.projectedThrough, scans: true, timeout: limits.readDeadline
        ) { (connection) async throws(StorageError) -> FailureSamples in
            var overlay = overlay
            try await leaveNewer(&overlay, tenant: failed.tenant, connection)
            let statement = Self.samples(failed, without: overlay.ids, within: bounds)
            let rows = try await connection.rows([statement], "tasks_failures")[0]
            let stored = try rows.decoded { (row) throws(PostgresError) -> FailureSample in try FailureSample(row) }
            let unwritten = overlay.matches.prefix(bounds.tasks).map { FailureSample($0.view) }
            let counted = stored.reduce(UInt64(0)) { $0 + $1.count }
            let isTruncated = counted >= UInt64(bounds.tasks) || stored.count >= bounds.rows
            return FailureSamples(
                samples: stored + unwritten, isTruncated: isTruncated || overlay.matches.count > bounds.tasks)
        }
    }

    /// The last failures of each error group and creator. The newest of them also counts those that are left out.
    private static func samples(
        _ filter: TaskFilter, without covered: [String], within bounds: ErrorGroupLimits
    ) -> PostgresStatement {
        var sql = BoundSQL()
        let conditions = filter.conditions(&sql) + ListSQL.exclusion(of: covered, &sql)
        let tasks = sql.bind(.int8(Int64(bounds.tasks)))
        let rows = sql.bind(.int8(Int64(bounds.rows)))
        return PostgresStatement(
            """
            SELECT task_id, task_type, created_by, completed_at, reason, message,
                CASE WHEN place = 1 THEN greatest(total - \(ErrorGroup.sampleCount), 0) + 1 ELSE 1 END AS tasks
            FROM (
                SELECT t.task_id, t.task_type, t.created_by, t.completed_at,
                    \(FailureSQL.reason) AS reason, \(FailureSQL.message) AS message,
                    count(*) OVER same AS total,
                    row_number() OVER (same ORDER BY t.completed_at DESC, t.task_id) AS place
                FROM (
                    SELECT t.task_id, t.task_type, t.created_by, t.error_details,
                        coalesce(t.completed_at, t.updated_at) AS completed_at
                    FROM tasks t WHERE \(conditions) ORDER BY t.created_at DESC, t.task_id LIMIT \(tasks)
                ) t
                WINDOW same AS (PARTITION BY t.task_type, \(FailureSQL.reason), \(FailureSQL.pattern), t.created_by)
            ) ranked
            WHERE place <= \(ErrorGroup.sampleCount) ORDER BY total DESC, completed_at DESC, task_id LIMIT \(rows)
            """, sql.values)
    }
}

extension FailureSample {
    fileprivate init(_ row: PostgresRow) throws(PostgresError) {
        let message: String = try row.decode("message")
        let key = ErrorGroupKey(
            taskType: try row.decode("task_type"), reason: try row.decode("reason"), message: message)
        self.init(
            taskID: try row.decode("task_id"), key: key, message: message, failedAt: try row.time("completed_at"),
            count: try row.unsigned("tasks"), createdBy: try row.decode("created_by"))
    }
}
