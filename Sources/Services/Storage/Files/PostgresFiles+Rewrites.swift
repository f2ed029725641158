import ClusterState
import Postgres

/// Makes the writes of files repeatable after PostgreSQL has lost them.
extension PostgresFiles {
    func commit(_ write: DirectWrite) async throws(StorageError) -> PostgresRows {
        try await writer.commit(write, of: identity(), operation: "files", timeout: Self.timeout)[0]
    }

    /// A repeated part has an effect only if the file has all earlier parts, so no file is completed with a hole.
    func writePart(
        of file: StoredFile, _ sql: String, _ values: [PostgresValue]
    ) async throws(StorageError) -> PostgresRows {
        try await commit(DirectWrite(WriteKind(partOf: file), [PostgresStatement(sql, values)]))
    }

    /// When a value is written again, the projector may already have deleted its task or stored it for a resume.
    func completion(of file: StoredFile, by statement: PostgresStatement) -> DirectWrite {
        var write = DirectWrite(WriteKind(partOf: file), [statement])
        guard write.kind == .valueParts, let task = TaskKey(tenant: file.tenant, id: file.name),
            let state = writer.activeState
        else { return write }
        let keepingForResume = PostgresStatement(
            """
            UPDATE files f SET expires_at = greatest(f.expires_at, r.expires_at + interval '1 day') FROM task_resumes r
            WHERE f.file_id = $1 AND f.sha256 IS NOT NULL AND r.tenant = f.tenant AND r.task_id = f.name AND r.part = 0
            """, [.text(file.id)])
        write.rewrite = DeletionSQL.guarding([statement, keepingForResume], about: [task], in: state)
        return write
    }

    /// Another node may have written the file.
    static func change(_ statement: PostgresStatement) -> DirectWrite {
        var write = DirectWrite(.fileChanges, [statement])
        write.prerequisite = .files
        return write
    }

    static func discarding(_ id: String) -> DirectWrite {
        let sql = "UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch' WHERE file_id = $1"
        var write = change(PostgresStatement(sql, [.text(id)]))
        // The copy that a reseal has written may be lost, so the last file of a checkpoint is left to expire.
        let sparingLastCopy = """
            \(sql) AND (kind <> 'checkpoint' OR EXISTS (
                SELECT FROM files other WHERE other.file_id >= $2::text AND other.file_id < $2::text || '/'
                    AND other.file_id <> $1 AND other.sha256 IS NOT NULL))
            """
        write.rewrite = [PostgresStatement(sparingLastCopy, [.text(id), .text(CheckpointFile.originalID(of: id))])]
        return write
    }

    /// Reports a file as absent only if no node is about to write it again, because a step fails for an absent file.
    func lookUp(
        _ ids: [String], with read: () async throws(StorageError) -> [StoredFile]
    ) async throws(StorageError) -> [StoredFile] {
        let files = try await read()
        let found = Set(files.filter { $0.sha256 != nil }.map { CheckpointFile.originalID(of: $0.id) })
        if ids.allSatisfy({ found.contains(CheckpointFile.originalID(of: $0)) }) { return files }
        try await writer.requireSettled(WriteKind.fileParts)
        // The rewrite may have finished since the first read.
        return try await read()
    }
}
