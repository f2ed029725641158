public import ClusterState
import Postgres

extension JournalStore {
    /// The keys that seal resume data. An empty ID stands for parts that are not encrypted.
    public func resumeKeyIDs(in cluster: ClusterIdentity) async throws(StorageError) -> [String] {
        let statement = PostgresStatement("SELECT DISTINCT key_id FROM task_resumes")
        return try await pool.rows(statement, of: cluster, operation: "resume_read", timeout: Self.partsTimeout)
            .decoded { row throws(PostgresError) -> String in try row.decode("key_id") }
    }
}

extension ConversationStore {
    /// The keys that seal conversations. Unlike `sealedRows`, it reads only one index entry for each key.
    public func keyIDs(in state: ClusterState) async throws(StorageError) -> [String] {
        let statement = PostgresStatement(
            """
            WITH RECURSIVE keys (key_id) AS (
                SELECT min(key_id) FROM conversation_rows
                UNION ALL
                SELECT (SELECT min(r.key_id) FROM conversation_rows r WHERE r.key_id > keys.key_id)
                FROM keys WHERE keys.key_id IS NOT NULL
            )
            SELECT key_id FROM keys WHERE key_id IS NOT NULL
            """)
        return try await read([statement], in: state)[0]
            .decoded { row throws(PostgresError) -> String in try row.decode("key_id") }
    }
}
