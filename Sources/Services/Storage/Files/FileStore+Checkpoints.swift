public import ClusterState
public import Secrets

/// Finds and replaces the files of large checkpoints.
extension FileStore {
    private static let lookupBatch = 1_000

    /// The files that hold these checkpoints. A checkpoint has several during a reseal, or after an interrupted one.
    public func checkpointFiles(for references: [ValueFile]) async throws(FileStoreError) -> [CheckpointFile] {
        let keyIDs = Dictionary(references.map { ($0.id, $0.keyID) }) { first, _ in first }
        let ids = keyIDs.keys.sorted()
        var found: [CheckpointFile] = []
        for start in stride(from: 0, to: ids.count, by: Self.lookupBatch) {
            let batch = Array(ids[start...].prefix(Self.lookupBatch))
            let files = try await call { backend throws(StorageError) in try await backend.filesAndCopies(batch) }
            found += files.compactMap { file in
                keyIDs[CheckpointFile.originalID(of: file.id)].flatMap { CheckpointFile(file, originalKeyID: $0) }
            }
        }
        return found
    }

    /// Stores the same checkpoint, sealed with another key. The copy may exceed its owner's quota, because it will
    /// replace its source.
    public func writeCopy(of source: CheckpointFile, as sealed: SealedBytes) async throws(FileStoreError) -> StoredFile
    {
        let copy = newFile(
            source.newCopyID(sealedWith: sealed.keyID), .checkpoint, name: source.stored.name,
            tenant: source.stored.tenant, owner: source.stored.owner)
        var rest = sealed.bytes[...]
        do {
            return try await write(copy) {
                defer { rest = rest.dropFirst(Self.chunkBytes) }
                return rest.isEmpty ? nil : Array(rest.prefix(Self.chunkBytes))
            }
        } catch {
            throw error as? FileStoreError ?? .unavailable(.unavailable(reason: "\(error)"))
        }
    }

    /// Gives the copy the lifetime of its source, and discards the source.
    ///
    /// Call it only with a copy that the caller has written. Then concurrent reseals always leave a file: a copy is
    /// given up only if its source has been deleted, or replaced by a copy that is kept.
    /// - Returns: false if the source or the copy was gone.
    public func replace(_ source: CheckpointFile, with copy: StoredFile) async throws(FileStoreError) -> Bool {
        guard let current = try await file(source.stored.id, .checkpoint, tenant: source.stored.tenant) else {
            try await discard(copy.id)
            return false
        }
        let isKept = try await call { backend throws(StorageError) in
            try await backend.keep(copy.id, until: current.expiresAt)
        }
        if isKept { try await discard(current.id) }
        return isKept
    }
}
