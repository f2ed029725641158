public import ClusterState
public import Postgres

/// The tables `integrations` and `integration_deliveries`. Rows come as JSON arrays of objects whose members are named
/// like the columns. Every write can be repeated, and never replaces a newer row.
public struct IntegrationTables: Sendable {
    private static let timeout = Duration.seconds(30)

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    /// The revision of the newest delivery; nil until the task projection has claimed the database.
    public func newestDelivery(of cluster: ClusterIdentity) async throws(StorageError) -> UInt64? {
        let statement = PostgresStatement(
            "SELECT (SELECT coalesce(max(revision), 0) FROM integration_deliveries) AS revision FROM projection")
        return try await pool.rows(statement, of: cluster, operation: "deliveries_read", timeout: Self.timeout)
            .decoded { row throws(PostgresError) -> UInt64 in try row.unsigned("revision") }.first
    }

    /// Marks the older integrations that are not among the rows as deleted.
    public func replaceIntegrations(with rows: [UInt8], asOf revision: Revision, of cluster: ClusterIdentity)
        async throws(StorageError)
    {
        var sql = BoundSQL()
        let (json, asOf) = (
            sql.bind(.text(String(decoding: rows, as: UTF8.self))), sql.bind(.int8(Int64(clamping: revision.rawValue)))
        )
        let isOurs = cluster.ownsDatabase(&sql)
        let deletion = PostgresStatement(
            """
            UPDATE integrations SET deleted_at = now(), revision = \(asOf)::bigint
            WHERE deleted_at IS NULL AND revision < \(asOf)::bigint AND \(isOurs)
                AND integration_id NOT IN (SELECT value ->> 'integration_id' FROM json_array_elements(\(json)::json))
            """, sql.values)
        let changing = ["name", "enabled", "config", "credential_names", "updated_at", "deleted_at"]
        try await run([upsert(rows, into: "integrations", key: "integration_id", changing, cluster), deletion])
    }

    /// - Parameter tasks: those that the deliveries belong to.
    public func writeDeliveries(_ rows: [UInt8], about tasks: [TaskKey], in state: ClusterState)
        async throws(StorageError)
    {
        guard let cluster = ClusterIdentity(state) else { return }
        let changing = ["status", "attempts", "result", "error", "exchanges", "updated_at"]
        let write = upsert(rows, into: "integration_deliveries", key: "delivery_id", changing, cluster)
        try await run(DeletionSQL.guarding([write], about: tasks, in: state))
    }

    private func upsert(
        _ rows: [UInt8], into table: String, key: String, _ changing: [String], _ cluster: ClusterIdentity
    ) -> PostgresStatement {
        var sql = BoundSQL()
        let (json, isOurs) = (sql.bind(.text(String(decoding: rows, as: UTF8.self))), cluster.ownsDatabase(&sql))
        return PostgresStatement(
            """
            INSERT INTO \(table) SELECT * FROM json_populate_recordset(NULL::\(table), \(json)::json) WHERE \(isOurs)
            ON CONFLICT (tenant, \(key)) DO UPDATE SET \((changing + ["revision"]).map { "\($0) = excluded.\($0)" }.joined(separator: ", "))
            WHERE \(table).revision < excluded.revision
            """, sql.values)
    }

    private func run(_ statements: [PostgresStatement]) async throws(StorageError) {
        do throws(PostgresError) {
            _ = try await pool.pipeline(statements, operation: "deliveries_write", timeout: Self.timeout)
        } catch {
            throw StorageError(error)
        }
    }
}
