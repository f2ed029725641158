import ClusterState
public import Postgres
public import Telemetry

/// The periodic work on the database. Each call does one small batch, and returns how much it did.
public struct Maintenance: Sendable {
    public enum Expiry: String, CaseIterable, Sendable {
        /// Tasks that finished before the cutoff.
        case tasks = "expire_tasks"
        /// The events of such tasks. The result counts tasks.
        case events = "expire_events"
        /// Rows of `task_deletions`.
        case deletions = "prune_deletions"
    }

    /// A batch holds up the task projection, so it is small.
    public static let expiryBatch: Int = 250
    public static let foldBatch: Int = 10_000
    private static let timeout = Duration.seconds(60)

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    public func expire(_ expiry: Expiry, before cutoff: WallTime, of cluster: ClusterIdentity)
        async throws(StorageError) -> Int
    {
        let statements = [
            PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
            PostgresStatement(
                "SELECT \(expiry.rawValue)($1::timestamptz, \(Self.expiryBatch)) AS done", [.timestamptz(cutoff)]),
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
