import FoundationEssentials
import Glibc
import Synchronization
import Threads

/// Files on the disk of a single node: the bytes in `ID`, and the description of a complete file in `ID.json`.
public final class DiskFiles: FileBackend {
    private typealias Index = [String: StoredFile]

    private let directory: String
    private let isOnlyNode: @Sendable () -> Bool
    private let threads = BlockingThreads(name: "amas-files", threads: 2, waiting: 4_096)
    /// Read from the directory on first use. Only `threads` lock it.
    private let index = Mutex<Index?>(nil)

    public init(directory: String, isOnlyNode: @escaping @Sendable () -> Bool) {
        (self.directory, self.isOnlyNode) = (directory, isOnlyNode)
    }

    public var reachesAllNodes: Bool { isOnlyNode() }

    public func create(_ file: StoredFile) async throws(StorageError) {
        try await withIndex { [self] index in
            try FileManager.default.createDirectory(
                atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            try withFile(path(file.id), O_WRONLY | O_CREAT | O_EXCL) { _ in true }
            index[file.id] = file
        }
    }

    public func append(_ chunk: [UInt8], to file: StoredFile) async throws(StorageError) -> Bool {
        try await withIndex { [self] index in
            guard Self.isOpen(file, in: index) else { return false }
            try withFile(path(file.id), O_WRONLY) { Self.write(chunk, to: $0, at: file.bytes) }
            index[file.id]?.bytes += chunk.count
            index[file.id]?.expiresAt = file.expiresAt
            return true
        }
    }

    public func complete(_ file: StoredFile) async throws(StorageError) -> Bool {
        // Outside the lock: this can take seconds.
        try await blocking { [self] in try withFile(path(file.id), O_WRONLY) { fsync($0) == 0 } }
        return try await withIndex { [self] index in
            guard Self.isOpen(file, in: index) else { return false }
            try save(file, in: &index)
            return true
        }
    }

    public func keep(_ id: String, until time: Int64) async throws(StorageError) -> Bool {
        try await withIndex { [self] index in
            guard var file = index[id], file.sha256 != nil else { return false }
            file.expiresAt = max(file.expiresAt, time)
            try save(file, in: &index)
            return true
        }
    }

    public func discard(_ id: String) async throws(StorageError) { try await remove(id, ifExpiredAt: .max) }

    public func discardValues(ofTask id: String, tenant: String) async throws(StorageError) {
        let files = try await withIndex {
            $0.values.filter { [.checkpoint, .result].contains($0.kind) && $0.tenant == tenant && $0.name == id }
        }
        for file in files { try await discard(file.id) }
        try await discardAttachments(ofOwner: id, before: .max)
    }

    public func discardFiles(ofCustomer digest: String) async throws(StorageError) {
        for file in try await withIndex({ $0.values.filter { $0.customer == digest } }) { try await discard(file.id) }
    }

    /// `remove` leaves nothing.
    public func deleteRemovedBytes() async throws(StorageError) {}

    public func fileCount(ofCustomer digest: String, orOwners owners: [String]) async throws(StorageError) -> Int {
        let labels = Set(owners)
        return try await withIndex { index in
            index.values.count {
                $0.sha256 != nil && ($0.customer == digest || $0.kind == .attachment && labels.contains($0.name))
            }
        }
    }

    public func remove(_ id: String, ifExpiredAt time: Int64) async throws(StorageError) {
        try await withIndex { [self] index in
            guard let file = index[id], file.expiresAt <= time else { return }
            unlink(path(id) + ".json")
            unlink(path(id))
            index[id] = nil
        }
    }

    public func file(_ id: String) async throws(StorageError) -> StoredFile? { try await withIndex { $0[id] } }

    public func filesAndCopies(_ ids: [String]) async throws(StorageError) -> [StoredFile] {
        let wanted = Set(ids)
        return try await withIndex { index in
            index.values.filter { $0.sha256 != nil && wanted.contains(CheckpointFile.originalID(of: $0.id)) }
        }
    }

    public func chunk(at start: Int, of id: String) async throws(StorageError) -> [UInt8]? {
        try await withIndex { [self] index in
            guard index[id] != nil, access(path(id), F_OK) == 0 else { return nil }
            var (chunk, count) = ([UInt8](repeating: 0, count: FileStore.chunkBytes), 0)
            try withFile(path(id), O_RDONLY) { descriptor in
                count = pread(descriptor, &chunk, FileStore.chunkBytes, start)
                return count >= 0
            }
            chunk.removeLast(chunk.count - count)
            return chunk.isEmpty ? nil : chunk
        }
    }

    public func uploads(tenant: String, owner: String) async throws(StorageError) -> [StoredFile] {
        try await all(tenant, owner).filter { $0.kind == .upload && $0.sha256 != nil }.sorted {
            ($0.createdAt, $1.id) > ($1.createdAt, $0.id)
        }
    }

    public func usage(tenant: String, owner: String) async throws(StorageError) -> (bytes: Int, uploads: Int) {
        let files = try await all(tenant, owner)
        return (files.reduce(0) { $0 + $1.bytes }, files.count { $0.kind == .upload })
    }

    public func expired(at time: Int64, limit: Int) async throws(StorageError) -> [String] {
        try await withIndex { $0.values.filter { $0.expiresAt <= time }.prefix(limit).map(\.id) }
    }

    private func all(_ tenant: String, _ owner: String) async throws(StorageError) -> [StoredFile] {
        try await withIndex {
            $0.values.filter { $0.kind.countsTowardsQuota && $0.tenant == tenant && $0.owner == owner }
        }
    }

    private static func isOpen(_ file: StoredFile, in index: Index) -> Bool {
        index[file.id]?.bytes == file.bytes && index[file.id]?.sha256 == nil
    }

    // MARK: The directory

    private func path(_ id: String) -> String { "\(directory)/\(id)" }

    private func save(_ file: StoredFile, in index: inout Index) throws {
        let (draft, description) = (path(file.id) + ".new", Array(try JSONEncoder().encode(file)))
        try withFile(draft, O_WRONLY | O_CREAT | O_TRUNC) { Self.write(description, to: $0, at: 0) && fsync($0) == 0 }
        try withFile(directory, O_RDONLY) { rename(draft, path(file.id) + ".json") == 0 && fsync($0) == 0 }
        index[file.id] = file
    }

    /// Deletes what a crash has left of incomplete files.
    private func load() throws -> Index {
        guard access(directory, F_OK) == 0 else { return [:] }
        let names = Set(try FileManager.default.contentsOfDirectory(atPath: directory))
        var index = Index()
        for name in names where !names.contains(name + ".json") {
            if name.hasSuffix(".json") {
                let description = try Data(contentsOf: URL(filePath: path(name)))
                if let file = try? JSONDecoder().decode(StoredFile.self, from: description) { index[file.id] = file }
            } else {
                unlink(path(name))
            }
        }
        return index
    }

    private func withFile(_ path: String, _ flags: Int32, _ body: (Int32) -> Bool) throws(StorageError) {
        let descriptor = open(path, flags | O_CLOEXEC, 0o600)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0, body(descriptor) else { throw .unavailable(reason: String(cString: strerror(errno))) }
    }

    private static func write(_ bytes: [UInt8], to descriptor: Int32, at start: Int) -> Bool {
        var written = 0
        while written < bytes.count {
            let count = bytes[written...].withUnsafeBytes {
                pwrite(descriptor, $0.baseAddress, $0.count, start + written)
            }
            guard count > 0 else { return false }
            written += count
        }
        return true
    }

    private func withIndex<Value: Sendable>(
        _ body: @escaping @Sendable (inout Index) throws -> Value
    ) async throws(StorageError) -> Value {
        try await blocking { [self] in
            try index.withLock { stored in
                var index = try stored.take() ?? load()
                defer { stored = index }
                return try body(&index)
            }
        }
    }

    private func blocking<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws(StorageError) -> Value {
        let result: Result<Value, any Error>? = await threads.run { Result(catching: body) }
        guard let result else { throw .unavailable(reason: "too many file operations are waiting") }
        return try result.mapError { $0 as? StorageError ?? .unavailable(reason: "\($0)") }.get()
    }
}

extension DiskFiles {
    public func attachments(_ query: AttachmentQuery) async throws(StorageError) -> [StoredFile] {
        let found = try await completeAttachments {
            $0.attachment?.referenceID == query.referenceID && $0.tenant == query.tenant
                && ($0.name == query.owner || query.includesOtherOwners)
        }
        func rank(_ file: StoredFile) -> (Int, Int, Int64) {
            (file.name == query.owner ? 1 : 0, file.owner == query.user ? 1 : 0, file.createdAt)
        }
        return Array(found.sorted { rank($0) > rank($1) }.prefix(AttachmentQuery.limit))
    }

    public func attachmentSizes(ofOwner owner: String, token: UInt64) async throws(StorageError) -> [Int] {
        try await completeAttachments { $0.name == owner && $0.attachment?.token == token }.map(\.bytes)
    }

    public func discardAttachments(ofOwner owner: String, before revision: UInt64) async throws(StorageError) {
        let files = try await withIndex { index in
            index.values.filter { $0.name == owner && $0.attachment?.revision ?? .max < revision }
        }
        for file in files { try await discard(file.id) }
    }

    public func attachmentCountsByKey() async throws(StorageError) -> [String: Int] {
        try await completeAttachments { _ in true }.reduce(into: [:]) {
            $0[$1.attachment?.keyID ?? "", default: 0] += 1
        }
    }

    public func attachments(notSealedWith keyID: String, from firstID: String, limit: Int)
        async throws(StorageError) -> [StoredFile]
    {
        let found = try await completeAttachments { $0.id >= firstID && $0.attachment?.keyID != keyID }
        return Array(found.sorted { $0.id < $1.id }.prefix(limit))
    }

    public func replaceEnvelope(of file: StoredFile) async throws(StorageError) {
        try await withIndex { [self] index in
            guard var current = index[file.id] else { return }
            current.attachment = file.attachment
            try save(current, in: &index)
        }
    }

    private func completeAttachments(where isIncluded: @escaping @Sendable (StoredFile) -> Bool)
        async throws(StorageError) -> [StoredFile]
    {
        try await withIndex { $0.values.filter { $0.kind == .attachment && $0.sha256 != nil && isIncluded($0) } }
    }
}
