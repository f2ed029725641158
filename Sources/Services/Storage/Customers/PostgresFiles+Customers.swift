import Postgres

extension PostgresFiles {
    public func fileCount(ofCustomer digest: String, orOwners owners: [String]) async throws(StorageError) -> Int {
        try await rows(
            """
            SELECT count(*) FROM (
                SELECT file_id FROM files WHERE customer = $1 AND sha256 IS NOT NULL
                UNION SELECT file_id FROM files WHERE kind = 'attachment' AND name = ANY ($2) AND sha256 IS NOT NULL) f
            """, [.text(digest), .textArray(owners)]
        ).decoded { row throws(PostgresError) -> Int in try row.decode("count") }[0]
    }

    /// When it is repeated after a failover, it spares the files that the customer has got since.
    public func discardFiles(ofCustomer digest: String) async throws(StorageError) {
        let ids = try await rows("SELECT file_id FROM files WHERE customer = $1", [.text(digest)])
            .decoded { row throws(PostgresError) -> String in try row.decode("file_id") }
        guard !ids.isEmpty else { return }
        let statement = PostgresStatement(
            "UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch' WHERE file_id = ANY ($1)",
            [.textArray(ids)])
        _ = try await commit(Self.change(statement))
    }
}
