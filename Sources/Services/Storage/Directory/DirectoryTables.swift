public import ClusterState
public import Postgres

/// The tables `users`, `api_keys`, `agents` and `system_config`: copies of what the state has.
public struct DirectoryTables: Sendable {
    public enum Table: String, CaseIterable, Sendable {
        case users
        case apiKeys = "api_keys"
        case agents
        case systemConfig = "system_config"
    }

    private static let timeout = Duration.seconds(60)

    private let pool: PostgresPool

    public init(pool: PostgresPool) { self.pool = pool }

    /// The revision of the state that the tables were copied from.
    public func revision(of cluster: ClusterIdentity) async throws(StorageError) -> Revision? {
        let statement = PostgresStatement("SELECT directory_revision AS revision FROM projection")
        return try await pool.rows(statement, of: cluster, operation: "directory_read", timeout: Self.timeout)
            .decoded { row throws(PostgresError) in Revision(rawValue: try row.unsigned("revision")) }.first
    }

    /// Replaces the content of all tables in one transaction, unless they have a newer one.
    /// - Parameter rows: of each table, as JSON arrays of objects whose members are named like the columns. Each array is
    ///   sent on its own.
    public func replace(
        with rows: [Table: [[UInt8]]], asOf revision: Revision, of cluster: ClusterIdentity
    ) async throws(StorageError) {
        do throws(PostgresError) {
            try await pool.withTransaction(timeout: Self.timeout) { connection async throws(PostgresError) in
                func run(_ statements: PostgresStatement...) async throws(PostgresError) -> [PostgresRows] {
                    try await connection.pipeline(statements, operation: "directory_write", timeout: Self.timeout)
                }
                let claimed = try await run(
                    PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
                    PostgresStatement(
                        "UPDATE projection SET directory_revision = $1 WHERE directory_revision <= $1 RETURNING true",
                        [.int8(revision.stored)]))
                guard !claimed[1].isEmpty else { return }
                for table in Table.allCases {
                    _ = try await run(PostgresStatement("DELETE FROM \(table.rawValue)"))
                    for part in rows[table] ?? [] {
                        _ = try await run(
                            PostgresStatement(
                                "INSERT INTO \(table.rawValue) SELECT * FROM json_populate_recordset(NULL::\(table.rawValue), $1::json)",
                                [.text(String(decoding: part, as: UTF8.self))]))
                    }
                }
            }
        } catch {
            throw StorageError(error)
        }
    }
}
