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

    /// A task that is old enough for retention.
    public struct ExpiredTask: Sendable {
        public let key: TaskKey
        public let parentID: String?
        fileprivate let completedAt: WallTime
    }

    /// The oldest tasks of one tenant that finished before the cutoff.
    /// - Parameter last: the end of the previous batch, so that tasks which must stay do not hold up the others.
    public func expiredTasks(
        before cutoff: WallTime, after last: ExpiredTask? = nil, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [ExpiredTask] {
        let statement = PostgresStatement(
            """
            SELECT t.* FROM task_tenants() AS n (tenant), LATERAL (
                SELECT tenant, task_id, completed_at, execution_metadata ->> 'parent_id' AS parent_id FROM tasks
                WHERE tenant = n.tenant COLLATE "C" AND completed_at < $1::timestamptz
                    AND completed_at >= CASE WHEN n.tenant = $2::text THEN $3::timestamptz ELSE '-infinity' END
                    AND (n.tenant <> $2::text OR completed_at > $3::timestamptz OR task_id > $4::text)
                ORDER BY completed_at, task_id LIMIT \(Self.expiryBatch)) t
            WHERE n.tenant COLLATE "C" >= $2::text ORDER BY t.tenant, t.completed_at, t.task_id
            """,
            [
                .timestamptz(cutoff), .text(last?.key.tenant ?? ""), .timestamptz(last?.completedAt),
                .text(last?.key.id ?? ""),
            ])
        let tasks = try await pool.rows(statement, of: cluster, operation: "retention", timeout: Self.timeout)
            .decoded(Self.expiredTask).compactMap(\.self)
        return tasks.filter { $0.key.tenant.utf8.elementsEqual(tasks[0].key.tenant.utf8) }
    }

    private static func expiredTask(_ row: PostgresRow) throws(PostgresError) -> ExpiredTask? {
        guard let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")) else { return nil }
        return ExpiredTask(key: key, parentID: try row.decode("parent_id"), completedAt: try row.time("completed_at"))
    }

    /// Leaves out the children and dependencies of failed tasks that can still be resumed.
    /// - Parameter tasks: of one tenant.
    public func withoutResumeInputs(_ tasks: [TaskKey], of cluster: ClusterIdentity) async throws(StorageError)
        -> [TaskKey]
    {
        guard let tenant = tasks.first?.tenant else { return [] }
        let statement = PostgresStatement(
            """
            SELECT t.task_id FROM tasks t
                JOIN task_resumes r ON r.tenant = t.tenant AND r.task_id = t.execution_metadata ->> 'parent_id'
            WHERE t.tenant = $1 AND t.task_id = ANY ($2) AND r.part = 0
            UNION
            SELECT d.task_id FROM task_resumes r JOIN tasks t USING (tenant, task_id), unnest(t.depends_on) AS d (task_id)
            WHERE r.tenant = $1 AND r.part = 0 AND d.task_id = ANY ($2)
            """, [.text(tenant), .textArray(tasks.map(\.id))])
        let ids = try await pool.rows(statement, of: cluster, operation: "retention", timeout: Self.timeout)
            .decoded { row throws(PostgresError) -> String in try row.decode("task_id") }
        let needed = Set(ids)
        return tasks.filter { !needed.contains($0.id) }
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
