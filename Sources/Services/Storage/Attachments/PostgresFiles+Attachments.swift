import Postgres

extension PostgresFiles {
    /// - Parameter values: the file's ID, size, digest and expiry.
    func complete(_ file: StoredFile, _ fields: AttachmentFields, _ values: [PostgresValue])
        async throws(StorageError) -> Bool
    {
        let statement = PostgresStatement(
            """
            UPDATE files SET sha256 = $3, expires_at = $4, reference_id = $5, envelope = $6, key_id = $7
            WHERE \(Self.isOpen) RETURNING file_id
            """, values + [.text(fields.referenceID), .bytea(fields.envelope), .text(fields.keyID)])
        // When the file is written again after a failover, the deletion of its owner may have been repeated already.
        let discardingIfDeleted = PostgresStatement(
            """
            UPDATE files f SET sha256 = NULL, bytes = 0, expires_at = 'epoch' WHERE f.file_id = $1 AND (
                EXISTS (SELECT FROM task_deletions d WHERE d.tenant = f.tenant AND d.task_id = $2::text)
                OR EXISTS (
                    SELECT FROM conversations c WHERE c.name_digest = $3 AND c.is_deleted AND c.incarnation > f.revision))
            """, [.text(file.id), .text(file.name), .bytea(FileOwner.conversationDigest(inLabel: file.name) ?? [])])
        var write = DirectWrite(WriteKind(partOf: file), [statement])
        write.rewrite = [statement, discardingIfDeleted]
        return try await !commit(write).isEmpty
    }

    public func attachments(_ query: AttachmentQuery) async throws(StorageError) -> [StoredFile] {
        let values = [query.referenceID, query.tenant, query.owner, query.user].map(PostgresValue.text)
        let sql = """
            SELECT * FROM files WHERE reference_id = $1 AND tenant = $2 \(query.includesOtherOwners ? "" : "AND name = $3")
            ORDER BY name = $3 DESC, owner = $4 DESC, created_at DESC LIMIT \(AttachmentQuery.limit)
            """
        let found = try await rows(sql, values).decoded(Self.file)
        guard found.isEmpty, query.isExpected else { return found }
        // A node may be about to write it again.
        try await writer.requireSettled(WriteKind.fileParts)
        return try await rows(sql, values).decoded(Self.file)
    }

    public func attachmentSizes(ofOwner owner: String, token: UInt64) async throws(StorageError) -> [Int] {
        try await rows(
            "SELECT bytes FROM files WHERE kind = 'attachment' AND name = $1 AND token = $2 AND sha256 IS NOT NULL",
            [.text(owner), .unsigned(token)]
        ).decoded { row throws(PostgresError) -> Int in try row.decode("bytes") }
    }

    public func discardAttachments(ofOwner owner: String, before revision: UInt64) async throws(StorageError) {
        _ = try await commit(Self.change(Self.discardingAttachments(of: [(owner, revision)])))
    }

    static func discardingAttachments(of owners: [(label: String, before: UInt64)]) -> PostgresStatement {
        PostgresStatement(
            "SELECT discard_attachments(label, revision)::text FROM unnest($1::text[], $2::bigint[]) o (label, revision)",
            [.textArray(owners.map(\.label)), .int8Array(owners.map { Int64(clamping: $0.before) })])
    }

    public func attachmentCountsByKey() async throws(StorageError) -> [String: Int] {
        let counts = try await rows("SELECT key_id, count(*) FROM files WHERE key_id IS NOT NULL GROUP BY key_id", [])
            .decoded { row throws(PostgresError) -> (String, Int) in (try row.decode("key_id"), try row.decode("count"))
            }
        return Dictionary(uniqueKeysWithValues: counts)
    }

    public func attachments(notSealedWith keyID: String, from firstID: String, limit: Int)
        async throws(StorageError) -> [StoredFile]
    {
        try await rows(
            "SELECT * FROM files WHERE file_id >= $1 AND key_id <> $2 ORDER BY file_id LIMIT $3",
            [.text(firstID), .text(keyID), .int8(Int64(limit))]
        ).decoded(Self.file)
    }

    public func replaceEnvelope(of file: StoredFile) async throws(StorageError) {
        guard let fields = file.attachment else { return }
        let statement = PostgresStatement(
            "UPDATE files SET envelope = $2, key_id = $3 WHERE file_id = $1 AND sha256 IS NOT NULL",
            [.text(file.id), .bytea(fields.envelope), .text(fields.keyID)])
        _ = try await commit(Self.change(statement))
    }
}

extension AttachmentFields {
    init(_ row: PostgresRow) throws(PostgresError) {
        self.init(revision: try row.unsigned("revision"), token: try row.unsigned("token"))
        referenceID = try row.decode("reference_id")
        envelope = try row.decode("envelope")
        keyID = try row.decode("key_id")
    }
}
