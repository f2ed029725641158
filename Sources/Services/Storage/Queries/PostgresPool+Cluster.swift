import Postgres

extension PostgresPool {
    /// Asks a database that is ours one question.
    func rows(
        _ statement: PostgresStatement, of cluster: ClusterIdentity, operation: StaticString, timeout: Duration
    ) async throws(StorageError) -> PostgresRows {
        let results: [PostgresRows]
        do throws(PostgresError) {
            results = try await pipeline(
                [PostgresStatement(ProjectionRow.identity), statement], operation: operation, timeout: timeout)
        } catch {
            throw StorageError(error)
        }
        try ProjectionRow.check(results[0], cluster)
        return results[1]
    }
}

extension PostgresRows {
    func decoded<Value>(
        _ decode: (PostgresRow) throws(PostgresError) -> Value
    ) throws(StorageError) -> [Value] {
        do throws(PostgresError) {
            return try map(decode)
        } catch {
            throw StorageError(error)
        }
    }
}

extension ClusterIdentity {
    /// An SQL condition: the database belongs to this cluster, and no later generation has written to it.
    func ownsDatabase(_ sql: inout BoundSQL) -> String {
        let (id, generation) = (sql.bind(.text(clusterID)), sql.bind(.int8(Int64(generation))))
        return "EXISTS (SELECT FROM projection WHERE cluster_id = \(id) AND generation <= \(generation)::bigint)"
    }
}
