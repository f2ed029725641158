public import Postgres

/// Files in PostgreSQL, one row for each chunk, so that every node can read them. With an object store, the rows
/// of new chunks name objects instead of holding the bytes.
public struct PostgresFiles: FileBackend {
    static let timeout = Duration.seconds(30)
    private static let removalTimeout = Duration.seconds(120)
    static let isOpen = "file_id = $1 AND bytes = $2 AND sha256 IS NULL AND expires_at > 'epoch'"

    private let pool: PostgresPool
    let writer: DirectWriter
    private let cluster: @Sendable () -> ClusterIdentity?
    var objectStore: @Sendable () -> ObjectStore? = { nil }

    public init(pool: PostgresPool, writer: DirectWriter? = nil, cluster: @escaping @Sendable () -> ClusterIdentity?) {
        self.pool = pool
        self.writer = writer ?? DirectWriter(pool: pool)
        self.cluster = cluster
    }

    public var reachesAllNodes: Bool { true }

    public func create(_ file: StoredFile) async throws(StorageError) {
        // The database's owner is checked only after a statement has run, so a read comes before the first write.
        _ = try await rows("SELECT FROM files LIMIT 0", [])
        let texts = [file.id, file.kind.rawValue, file.tenant, file.owner, file.name].map(PostgresValue.text)
        var columns = "file_id, kind, tenant, owner, name, created_at, expires_at"
        var values = texts + [.time(file.createdAt), .time(file.expiresAt)]
        // An earlier version of the schema lacks these columns.
        if let fields = file.attachment {
            columns += ", revision, token"
            values += [.unsigned(fields.revision), .unsigned(fields.token)]
        }
        if let customer = file.customer {
            columns += ", customer"
            values.append(.text(customer))
        }
        let places = values.indices.map { "$\($0 + 1)" }.joined(separator: ", ")
        _ = try await writePart(of: file, "INSERT INTO files (\(columns), bytes) VALUES (\(places), 0)", values)
    }

    public func append(_ chunk: [UInt8], to file: StoredFile) async throws(StorageError) -> Bool {
        if let store = objectStore(), store.settings.writes { return try await append(chunk, to: file, in: store) }
        return try await !writePart(
            of: file,
            """
            WITH grown AS (
                UPDATE files SET bytes = bytes + length($3::bytea), expires_at = $4 WHERE \(Self.isOpen) RETURNING file_id
            )
            INSERT INTO file_chunks SELECT file_id, $2, $3 FROM grown RETURNING start
            """, [.text(file.id), .int8(Int64(file.bytes)), .bytea(chunk), .time(file.expiresAt)]
        ).isEmpty
    }

    public func complete(_ file: StoredFile) async throws(StorageError) -> Bool {
        let values: [PostgresValue] = [
            .text(file.id), .int8(Int64(file.bytes)), .text(file.sha256 ?? ""), .time(file.expiresAt),
        ]
        if let fields = file.attachment { return try await complete(file, fields, values) }
        let statement = PostgresStatement(
            "UPDATE files SET sha256 = $3, expires_at = $4 WHERE \(Self.isOpen) RETURNING file_id", values)
        return try await !commit(completion(of: file, by: statement)).isEmpty
    }

    public func keep(_ id: String, until time: Int64) async throws(StorageError) -> Bool {
        let statement = PostgresStatement(
            """
            UPDATE files SET expires_at = greatest(expires_at, $2) WHERE file_id = $1 AND sha256 IS NOT NULL
            RETURNING file_id
            """, [.text(id), .time(time)])
        return try await !commit(Self.change(statement)).isEmpty
    }

    public func discard(_ id: String) async throws(StorageError) {
        _ = try await commit(Self.discarding(id))
    }

    /// The projector deletes them with the task.
    public func discardValues(ofTask id: String, tenant: String) async throws(StorageError) {}

    public func remove(_ id: String, ifExpiredAt time: Int64) async throws(StorageError) {
        _ = try await rows(
            "DELETE FROM files WHERE file_id = $1 AND expires_at <= $2", [.text(id), .time(time)],
            timeout: Self.removalTimeout)
    }

    public func file(_ id: String) async throws(StorageError) -> StoredFile? {
        try await lookUp([id]) { () async throws(StorageError) -> [StoredFile] in
            try await rows("SELECT * FROM files WHERE file_id = $1", [.text(id)]).decoded(Self.file)
        }.first
    }

    public func filesAndCopies(_ ids: [String]) async throws(StorageError) -> [StoredFile] {
        try await lookUp(ids) { () async throws(StorageError) -> [StoredFile] in try await storedFilesAndCopies(ids) }
    }

    private func storedFilesAndCopies(_ ids: [String]) async throws(StorageError) -> [StoredFile] {
        // The ID of a copy continues with a dot, and the slash is the next character. The sorted subquery makes the
        // planner expect a narrow range, so that it uses the primary key.
        try await rows(
            """
            SELECT f.* FROM unnest($1::text[]) AS wanted (id), LATERAL (
                SELECT * FROM files WHERE file_id >= wanted.id AND file_id < wanted.id || '/' AND sha256 IS NOT NULL
                ORDER BY file_id) f
            """, [.textArray(ids)]
        ).decoded(Self.file)
    }

    public func chunk(at start: Int, of id: String) async throws(StorageError) -> [UInt8]? {
        if let chunk = try await storedChunk(at: start, of: id) { return chunk }
        try await writer.requireSettled(WriteKind.fileParts)
        return try await storedChunk(at: start, of: id)
    }

    private func storedChunk(at start: Int, of id: String) async throws(StorageError) -> [UInt8]? {
        let stored = try await rows(
            "SELECT data FROM file_chunks WHERE file_id = $1 AND start = $2", [.text(id), .int8(Int64(start))]
        )
        .decoded { row throws(PostgresError) -> [UInt8] in try row.decode("data") }.first
        if let stored { return stored }
        return try await object(at: start, of: id)
    }

    public func uploads(tenant: String, owner: String) async throws(StorageError) -> [StoredFile] {
        try await rows(
            """
            SELECT * FROM files WHERE kind = 'upload' AND tenant = $1 AND owner = $2 AND sha256 IS NOT NULL
            ORDER BY created_at DESC, file_id
            """, [.text(tenant), .text(owner)]
        ).decoded(Self.file)
    }

    public func usage(tenant: String, owner: String) async throws(StorageError) -> (bytes: Int, uploads: Int) {
        try await rows(
            """
            SELECT coalesce(sum(bytes), 0)::bigint AS bytes, count(*) FILTER (WHERE kind = 'upload') AS uploads
            FROM files WHERE kind <> 'findings' AND tenant = $1 AND owner = $2 AND expires_at > 'epoch'
            """, [.text(tenant), .text(owner)]
        ).decoded { row throws(PostgresError) -> (bytes: Int, uploads: Int) in
            (try row.decode("bytes"), try row.decode("uploads"))
        }[0]
    }

    public func expired(at time: Int64, limit: Int) async throws(StorageError) -> [String] {
        // A lost write may have extended a lifetime.
        try await writer.requireSettled(WriteKind.fileParts + [.fileChanges])
        return try await rows(
            "SELECT file_id FROM files WHERE expires_at <= $1 ORDER BY expires_at LIMIT $2",
            [.time(time), .int8(Int64(limit))]
        ).decoded { row throws(PostgresError) -> String in try row.decode("file_id") }
    }

    func rows(
        _ sql: String, _ values: [PostgresValue], timeout: Duration = Self.timeout
    ) async throws(StorageError) -> PostgresRows {
        try await pool.rows(PostgresStatement(sql, values), of: identity(), operation: "files", timeout: timeout)
    }

    func identity() throws(StorageError) -> ClusterIdentity {
        guard let cluster = cluster() else { throw .unavailable(reason: "the cluster is bootstrapping") }
        return cluster
    }

    static func file(_ row: PostgresRow) throws(PostgresError) -> StoredFile {
        var file = StoredFile(
            id: try row.decode("file_id"), kind: StoredFile.Kind(rawValue: try row.decode("kind")) ?? .findings,
            tenant: try row.decode("tenant"), owner: try row.decode("owner"), name: try row.decode("name"),
            bytes: try row.decode("bytes"), sha256: try row.decode("sha256"),
            createdAt: try row.decode("created_at", as: PostgresTimestamp.self).microsecondsSinceUnixEpoch,
            expiresAt: try row.decode("expires_at", as: PostgresTimestamp.self).microsecondsSinceUnixEpoch)
        if file.kind == .attachment, file.sha256 != nil { file.attachment = try AttachmentFields(row) }
        return file
    }
}

extension PostgresValue {
    fileprivate static func time(_ microseconds: Int64) -> PostgresValue {
        .timestamptz(PostgresTimestamp(microsecondsSinceUnixEpoch: microseconds))
    }
}
