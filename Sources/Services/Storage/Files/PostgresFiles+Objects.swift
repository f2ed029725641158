import Postgres

/// Chunks in an object store. Each is one object, whose key and digest are in `file_objects`.
extension PostgresFiles {
    /// Offsets are padded, so that the keys of a file sort in the order of its bytes.
    private static let offsetDigits = 13

    /// Returns a backend that also uses an object store.
    /// - Parameter isActive: whether the cluster's state machine version has `file_objects`.
    public func using(_ store: ObjectStore?, isActive: @escaping @Sendable () -> Bool) -> PostgresFiles {
        var files = self
        files.objectStore = { isActive() ? store : nil }
        return files
    }

    /// The row comes first, so that a crash leaves no unrecorded object. No reader sees it before the file is complete.
    func append(_ chunk: [UInt8], to file: StoredFile, in store: ObjectStore) async throws(StorageError) -> Bool {
        let offset = String(file.bytes)
        let padding = String(repeating: "0", count: max(0, Self.offsetDigits - offset.count))
        let key = "\(store.settings.prefix)\(file.id)-\(padding)\(offset)"
        let inserted = try await writePart(
            of: file,
            """
            WITH grown AS (UPDATE files SET bytes = bytes + $3, expires_at = $4 WHERE \(Self.isOpen) RETURNING file_id)
            INSERT INTO file_objects (object_key, file_id, start, sha256)
            SELECT $5, file_id, $2, $6 FROM grown RETURNING start
            """,
            [
                .text(file.id), .int8(Int64(file.bytes)), .int8(Int64(chunk.count)),
                .timestamptz(PostgresTimestamp(microsecondsSinceUnixEpoch: file.expiresAt)), .text(key),
                .text(S3Bucket.digest(of: chunk)),
            ])
        guard !inserted.isEmpty else { return false }
        try await store.put(chunk, as: key)
        return true
    }

    /// Returns nil if the object is missing or does not match its digest.
    func object(at start: Int, of id: String) async throws(StorageError) -> [UInt8]? {
        let found: [(key: String, sha256: String)]
        do throws(StorageError) {
            found = try await rows(
                "SELECT object_key, sha256 FROM file_objects WHERE file_id = $1 AND start = $2",
                [.text(id), .int8(Int64(start))]
            ).decoded { row throws(PostgresError) -> (key: String, sha256: String) in
                (try row.decode("object_key"), try row.decode("sha256"))
            }
        } catch {
            guard error == .notMigrated else { throw error }
            return nil
        }
        guard let object = found.first else { return nil }
        guard let store = objectStore() else {
            throw .unavailable(reason: "the file is in an object store; set files.s3.endpoint on every node")
        }
        return try await store.get(object.key, sha256: object.sha256)
    }
}
