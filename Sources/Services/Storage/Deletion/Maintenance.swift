public import ClusterState
public import Postgres
public import Telemetry

/// The periodic work on the database. Each call does one small batch, and returns how much it did.
public struct Maintenance: Sendable {
    /// A batch holds up the task projection, so it is small.
    public static let expiryBatch: Int = 250
    public static let foldBatch: Int = 10_000
    private static let timeout = Duration.seconds(60)

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    /// The oldest tasks of one tenant that finished before the cutoff.
    public func expiredTasks(before cutoff: WallTime, of cluster: ClusterIdentity) async throws(StorageError)
        -> [TaskKey]
    {
        let statement = PostgresStatement(
            """
            SELECT n.tenant, t.task_id FROM task_tenants() AS n (tenant), LATERAL (
                SELECT task_id FROM tasks WHERE tenant = n.tenant COLLATE "C" AND completed_at < $1::timestamptz
                ORDER BY completed_at LIMIT \(Self.expiryBatch)) t
            """, [.timestamptz(cutoff)])
        let keys = try await pool.rows(statement, of: cluster, operation: "retention", timeout: Self.timeout)
            .decoded { row throws(PostgresError) in
                TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id"))
            }
            .compactMap(\.self)
        return keys.filter { $0.tenant.utf8.elementsEqual(keys[0].tenant.utf8) }
    }

    /// Deletes those of `expiredTasks` that have not run again since.
    public func expire(_ tasks: [TaskKey], before cutoff: WallTime, of cluster: ClusterIdentity)
        async throws(StorageError) -> Int
    {
        guard let tenant = tasks.first?.tenant else { return 0 }
        return try await locked(
            "expire_tasks($1, $2, $3::timestamptz)",
            [.text(tenant), .textArray(tasks.map(\.id)), .timestamptz(cutoff)], cluster)
    }

    /// Deletes the events of tasks that finished before the cutoff. The result counts tasks.
    public func expireEvents(before cutoff: WallTime, of cluster: ClusterIdentity) async throws(StorageError) -> Int {
        try await locked("expire_events($1::timestamptz, \(Self.expiryBatch))", [.timestamptz(cutoff)], cluster)
    }

    /// Removes old rows of `task_deletions`.
    public func pruneDeletions(before cutoff: WallTime, of cluster: ClusterIdentity) async throws(StorageError) -> Int {
        try await locked("prune_deletions($1::timestamptz, \(Self.expiryBatch))", [.timestamptz(cutoff)], cluster)
    }

    private func locked(_ call: String, _ values: [PostgresValue], _ cluster: ClusterIdentity)
        async throws(StorageError) -> Int
    {
        let statements = [
            PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
            PostgresStatement("SELECT \(call) AS done", values),
        ]
        do throws(PostgresError) {
            return try await pool.pipeline(statements, operation: "retention", timeout: Self.timeout)[1][0].decode(
                "done")
        } catch {
            throw StorageError(error)
        }
    }

    /// Moves changes of tasks into the counts and rollups.
    public func fold(of cluster: ClusterIdentity) async throws(StorageError) -> Int {
        var sql = BoundSQL()
        let isOurs = cluster.ownsDatabase(&sql)
        let statement = PostgresStatement("SELECT fold_rollups(\(Self.foldBatch)) AS done WHERE \(isOurs)", sql.values)
        return try await pool.rows(statement, of: cluster, operation: "rollups_fold", timeout: Self.timeout)
            .decoded { row throws(PostgresError) -> Int in try row.decode("done") }.first ?? 0
    }
}
