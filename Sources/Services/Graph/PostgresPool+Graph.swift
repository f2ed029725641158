import Postgres
import Storage

extension PostgresPool {
    /// Also turns JIT compilation off for the transaction. The planner overestimates these statements, and compiling one
    /// takes a hundred times longer than running it.
    private static let owner = PostgresStatement(
        "SELECT cluster_id, generation, set_config('jit', 'off', true) FROM projection")

    /// Runs one statement on the cluster's own database.
    func rows(
        _ statement: PostgresStatement, of cluster: ClusterIdentity, operation: StaticString, timeout: Duration? = nil
    ) async throws
        -> [Row]
    {
        let results = try await pipeline([Self.owner, statement], operation: operation, timeout: timeout)
        try Self.check(results[0], cluster)
        return try [Row](results[1])
    }

    /// Runs `body` in one snapshot of the cluster's own database.
    func withSnapshot<Value>(
        _ mode: PostgresTransactionMode, of cluster: ClusterIdentity, timeout: Duration,
        _ body: (PostgresConnection) async throws -> Value
    ) async throws -> Value {
        do throws(TransactionFailure) {
            return try await withTransaction(mode, timeout: timeout) { (connection) async throws(TransactionFailure) in
                do {
                    try Self.check(await connection.query(Self.owner.sql, operation: "graph_owner"), cluster)
                    return try await body(connection)
                } catch {
                    throw TransactionFailure(cause: error)
                }
            }
        } catch {
            throw error.cause
        }
    }

    private static func check(_ rows: PostgresRows, _ cluster: ClusterIdentity) throws {
        guard var row = try [Row](rows).first else { return }
        let (clusterID, generation) = (try row.text(), UInt16(clamping: try row.integer()))
        guard clusterID == cluster.clusterID else { throw StorageError.foreignDatabase(clusterID: clusterID) }
        guard generation <= cluster.generation else { throw StorageError.newerGeneration(generation) }
    }
}

private struct TransactionFailure: PostgresFailure {
    let cause: any Error

    init(cause: any Error) { self.cause = cause }
    init(_ error: PostgresError) { cause = error }
}

extension StorageError {
    /// Nil for an error that did not come from PostgreSQL.
    init?(postgres error: any Error) {
        guard let error = error as? StorageError ?? (error as? PostgresError).map(StorageError.init) else { return nil }
        self = error
    }
}
