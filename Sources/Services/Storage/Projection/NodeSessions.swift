public import Postgres

/// Whether a cluster still uses a database.
public enum NodeSessions {
    /// The sessions of nodes in the pool's database; of a machine that has died, until the server gives them up.
    ///
    /// - Parameter pool: of one connection, which is not counted, here or by whoever asks after it.
    public static func count(in pool: PostgresPool) async throws(StorageError) -> Int {
        let others = """
            SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
                AND application_name IN ('amas', current_setting('application_name'))
            """
        let renaming = "SELECT set_config('application_name', 'amas backup', false)"
        do throws(PostgresError) {
            return try await pool.pipeline([PostgresStatement(others), PostgresStatement(renaming)])[0][0].decode(at: 0)
        } catch {
            throw StorageError(error)
        }
    }
}
