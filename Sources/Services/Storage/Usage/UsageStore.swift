public import Postgres
public import Telemetry

/// The tables of the usage ledger.
public struct UsageStore: Sendable {
    private static let timeout = Duration.seconds(10)
    private static let expiryBatch = 10_000
    /// The planner overestimates the parts of a range, and would compile the query or read whole tables.
    private static let planning = PostgresStatement(
        """
        SELECT set_config('jit', 'off', true), set_config('work_mem', '32MB', true),
            set_config('max_parallel_workers_per_gather', '0', true), set_config('enable_bitmapscan', 'off', true),
            set_config('plan_cache_mode', 'force_custom_plan', true)
        """)

    private let pool: PostgresPool
    private let writer: DirectWriter

    public init(pool: PostgresPool, writer: DirectWriter? = nil) {
        self.pool = pool
        self.writer = writer ?? DirectWriter(pool: pool)
    }

    /// Safe to repeat with an unchanged batch.
    public func write(_ batch: UsageBatch, of cluster: ClusterIdentity) async throws(StorageError) {
        // The database's owner is checked only after a statement has run, so a read comes before the write.
        let layout = try await currentLayout(of: cluster, operation: "usage_write")
        let times = batch.times.map { WallTime(microsecondsSince1970: $0) }
        var write = DirectWrite(.modelCalls, batch.statements(layout), times: times)
        write.items = batch.count
        write.acceptsDuplicate = true
        try await writer.commit(write, of: cluster, operation: "usage_write", timeout: Self.timeout)
    }

    /// False if PostgreSQL has lost calls from the query's time range.
    public func isComplete(_ query: UsageQuery) async throws(StorageError) -> Bool {
        try await writer.isComplete(
            .modelCalls, from: WallTime(microsecondsSince1970: query.range.lowerBound),
            until: WallTime(microsecondsSince1970: query.range.upperBound))
    }

    /// The total covers all selected calls once, also those in several groups or beyond the limit.
    public func groups(
        _ query: UsageQuery, by grouping: UsageGrouping, limit: Int, of cluster: ClusterIdentity
    ) async throws(StorageError) -> (total: UsageGroup, groups: [UsageGroup]) {
        let layout = try await currentLayout(of: cluster, operation: "usage_read")
        let found = try await read(UsageSQL.groups(query, by: grouping, limit: limit, layout), cluster)
        let rows = try found.decoded { row throws(PostgresError) in try UsageSQL.group(row, layout) }
        return (rows.first ?? UsageGroup(), Array(rows.dropFirst()))
    }

    /// The newest first.
    public func calls(
        _ query: UsageQuery, task: String?, before: UsageCall.Position?, limit: Int, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [UsageCall] {
        let layout = try await currentLayout(of: cluster, operation: "usage_read")
        let found = try await read(UsageSQL.calls(query, task: task, before: before, limit: limit, layout), cluster)
        return try found.decoded { row throws(PostgresError) in try UsageSQL.call(row, layout) }
    }

    private func currentLayout(of cluster: ClusterIdentity, operation: StaticString) async throws(StorageError)
        -> UsageLayout
    {
        let rows = try await pool.rows(UsageLayout.probe, of: cluster, operation: operation, timeout: Self.timeout)
        return rows.isEmpty ? .basic : .detailed
    }

    private func read(_ statement: PostgresStatement, _ cluster: ClusterIdentity) async throws(StorageError)
        -> PostgresRows
    {
        let results: [PostgresRows]
        do throws(PostgresError) {
            results = try await pool.pipeline(
                [PostgresStatement(ProjectionRow.identity), Self.planning, statement], operation: "usage_read",
                timeout: Self.timeout)
        } catch {
            throw StorageError(error)
        }
        try ProjectionRow.check(results[0], cluster)
        return results[2]
    }

    /// Deletes up to the last time before the cutoff at which all buckets start, so that the sums stay consistent.
    public func removeCalls(before cutoff: WallTime, of cluster: ClusterIdentity) async throws(StorageError) {
        var sql = BoundSQL()
        let isOurs = cluster.ownsDatabase(&sql)
        let end = UsageSQL.time(sql.bind(.int8(UsageSpan.eightDays.start(containing: UsageQuery.clamped(cutoff)))))
        let spans = UsageSpan.allCases.map { String($0.rawValue) }.joined(separator: ", ")
        let summaries = UsageSummary.allCases.map { String($0.rawValue) }.joined(separator: ", ")
        let expired = [
            ("usage_rollups", "span_seconds IN (\(spans)) AND summary IN (\(summaries)) AND starts_at < \(end)"),
            ("usage_calls", "ended_at < \(end)"), ("usage_series", "used_until <= \(end)"),
        ]
        for (table, condition) in expired {
            let statement = PostgresStatement(
                """
                DELETE FROM \(table) WHERE \(isOurs) AND \(condition)
                    AND ctid = ANY (ARRAY(SELECT ctid FROM \(table) WHERE \(condition) LIMIT \(Self.expiryBatch)))
                """, sql.values)
            var removed = Self.expiryBatch
            while removed >= Self.expiryBatch, !Task.isCancelled {
                removed = try await pool.rows(statement, of: cluster, operation: "retention", timeout: Self.timeout)
                    .affectedRows
            }
        }
    }
}
