import Postgres

extension PostgresPool {
    private static let migrationWait = Duration.seconds(10)
    private static let migrationPoll = Duration.milliseconds(100)

    /// Runs one statement on the cluster's own database. Nodes are ready before the leader has migrated a new or
    /// upgraded database, so a statement whose table is missing waits for that.
    func rows(_ statement: PostgresStatement, of cluster: ClusterIdentity, operation: StaticString, timeout: Duration)
        async throws(StorageError) -> PostgresRows
    {
        do throws(StorageError) {
            return try await checkedRows(statement, of: cluster, operation: operation, timeout: timeout)
        } catch {
            guard error == .notMigrated else { throw error }
            let deadline = ContinuousClock.now + min(timeout, Self.migrationWait)
            while await lastMigration(timeout: timeout) < cluster.dueMigration {
                try? await Task.sleep(for: Self.migrationPoll)
                guard ContinuousClock.now < deadline, !Task.isCancelled else { throw error }
            }
            return try await checkedRows(statement, of: cluster, operation: operation, timeout: timeout)
        }
    }

    /// Returns 0 if it cannot be read, as before the first migration.
    private func lastMigration(timeout: Duration) async -> Int {
        let statement = PostgresStatement("SELECT coalesce(max(version), 0) FROM schema_migrations")
        guard let row = try? await pipeline([statement], operation: "migration", timeout: timeout)[0].first else {
            return 0
        }
        return (try? row.decode(at: 0)) ?? 0
    }

    private func checkedRows(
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
