import ClusterState
import Postgres

/// One consistent view of a database that is ours.
struct Snapshot {
    /// A statement's best plan depends on its values, and compiling one takes longer than running it.
    private static let begin = PostgresStatement(
        """
        SELECT to_regclass('run_rollups') IS NOT NULL AS has_rollups, set_config('jit', 'off', true),
            set_config('plan_cache_mode', 'force_custom_plan', true), set_config('work_mem', '32MB', true)
        """)

    private let connection: PostgresConnection
    private let timeout: Duration
    /// False until the cluster's state machine version has brought that migration.
    let hasRollups: Bool

    /// - Parameters:
    ///   - needed: it throws `behind` if PostgreSQL has lost changes up to this revision.
    ///   - scans: whether the statements may read many rows. Otherwise their plans are reused, and no rollups are offered.
    static func read<Value>(
        _ pool: PostgresPool, of cluster: ClusterIdentity, through needed: Revision = .zero, scans: Bool = false,
        timeout: Duration, _ body: (Snapshot) async throws(StorageError) -> Value
    ) async throws(StorageError) -> Value {
        try await pool.withTransaction(.snapshot, timeout: timeout) { connection async throws(StorageError) -> Value in
            let rows = try await Snapshot(connection: connection, timeout: timeout, hasRollups: false)
                .rows([PostgresStatement(ProjectionRow.identity)] + (scans ? [begin] : []), "storage_identity")
            try ProjectionRow.check(rows[0], cluster)
            let found = try rows[0].decoded { row throws(PostgresError) in
                Revision(rawValue: try row.unsigned("revision"))
            }
            if found.first ?? .zero < needed { throw .behind(found.first ?? .zero) }
            let hasRollups =
                scans
                ? try rows[1].decoded { row throws(PostgresError) -> Bool in try row.decode("has_rollups") }[0] : false
            return try await body(Snapshot(connection: connection, timeout: timeout, hasRollups: hasRollups))
        }
    }

    func rows(_ statements: [PostgresStatement], _ operation: StaticString) async throws(StorageError) -> [PostgresRows]
    {
        do throws(PostgresError) {
            return try await connection.pipeline(statements, operation: operation, timeout: timeout)
        } catch {
            throw StorageError(error)
        }
    }

    /// Runs a statement that returns `status` and `total`.
    func counts(_ statement: PostgresStatement, _ operation: StaticString) async throws(StorageError) -> [String:
        UInt64]
    {
        let pairs = try await rows([statement], operation)[0].decoded { row throws(PostgresError) -> (String, UInt64) in
            (try row.decode("status"), try row.unsigned("total"))
        }
        return Dictionary(pairs.filter { $0.1 > 0 }, uniquingKeysWith: +)
    }
}
