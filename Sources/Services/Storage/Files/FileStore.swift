public import ClusterState
public import Telemetry
import TextEncoding

public struct FileLimits: Sendable, Equatable {
    public var uploadBytes: Int = 1 << 30
    /// For all uploads of one user.
    public var quotaBytes: Int = 10 << 30
    public var uploadsPerUser: Int = 10_000
    /// For one file of a task or a conversation.
    public var attachmentBytes: Int = 100 << 20
    /// For one pack of an agent's directory.
    public var packBytes: Int = 4 << 30
    /// Counted from the last task that named the upload.
    public var uploadLifetime: Duration = .seconds(24 * 3_600)
    public var findingsLifetime: Duration = .seconds(30 * 86_400)

    public init() {}
}

public enum FileStoreError: Error, Sendable, Equatable {
    case unavailable(StorageError)
    /// Other nodes could not read the file.
    case noSharedStore
    case tooLarge(limit: Int)
    case overQuota(limit: Int)
    case tooManyUploads(limit: Int)
    /// Bytes are missing, or do not match the digest.
    case damaged
}

/// Uploads and full lists of findings, written and read one chunk at a time.
public struct FileStore: Sendable {
    static let chunkBytes: Int = 1 << 20
    /// An incomplete file is removed if it does not grow for this long.
    private static let stallTimeout = Duration.seconds(3_600)
    /// A checkpoint lasts longer while the state names it, and while its task can be resumed.
    static let checkpointLifetime = Duration.seconds(3_600)
    /// A result is deleted with its task.
    private static let resultLifetime = Duration.seconds(100 * 365 * 86_400)
    /// A pack that is still needed is checked again after half of its age, within this range.
    private static let packCheckDelays = checkpointLifetime...Duration.seconds(7 * 86_400)
    private static let removalBatch: Int = 500

    public let limits: FileLimits
    private let backend: any FileBackend
    private let clock: @Sendable () -> WallTime

    public init(
        _ backend: any FileBackend, limits: FileLimits = FileLimits(),
        clock: @escaping @Sendable () -> WallTime = { WallTime.system() }
    ) {
        (self.backend, self.limits, self.clock) = (backend, limits, clock)
    }

    /// False if each node of the cluster sees only the files on its own disk.
    public var isShared: Bool { backend.reachesAllNodes }

    /// Nil unless the file is complete and of this tenant and kind.
    public func file(
        _ id: String, _ kind: StoredFile.Kind, tenant: String
    ) async throws(FileStoreError) -> StoredFile? {
        let file = try await call { backend throws(StorageError) in try await backend.file(id) }
        return file?.sha256 != nil && file?.kind == kind && file?.tenant == tenant ? file : nil
    }

    public func uploads(tenant: String, owner: String) async throws(FileStoreError) -> [StoredFile] {
        try await call { backend throws(StorageError) in try await backend.uploads(tenant: tenant, owner: owner) }
    }

    /// The bytes of a user's uploads and large values, and the number of uploads.
    public func usage(tenant: String, owner: String) async throws(FileStoreError) -> (bytes: Int, uploads: Int) {
        try await call { backend throws(StorageError) in try await backend.usage(tenant: tenant, owner: owner) }
    }

    /// Restarts an upload's lifetime.
    /// - Returns: false if it is gone.
    public func keep(_ id: String) async throws(FileStoreError) -> Bool {
        let expiry = time(in: limits.uploadLifetime)
        return try await call { backend throws(StorageError) in try await backend.keep(id, until: expiry) }
    }

    public func discard(_ id: String) async throws(FileStoreError) {
        try await call { backend throws(StorageError) in try await backend.discard(id) }
    }

    public func discardValues(of task: TaskKey) async throws(FileStoreError) {
        try await call { backend throws(StorageError) in
            try await backend.discardValues(ofTask: task.id, tenant: task.tenant)
        }
    }

    /// Removes one batch of expired files, and restarts the lifetime of those in use.
    /// - Parameter limit: a file that expires after this wall time stays, whatever the store's clock says.
    /// - Parameter ownerStatus: decides about an attachment whose first lifetime has passed.
    /// - Returns: how many were removed, or were attachments that stay.
    public func removeExpired(
        notAfter limit: Int64 = .max, ownerStatus: (StoredFile) async -> FileOwner.Status = { _ in .unknown },
        inUse: () -> Set<String>
    ) async throws(FileStoreError) -> Int {
        let now = min(limit, time(in: .zero))
        let expired = try await call { backend throws(StorageError) in
            try await backend.expired(at: now, limit: Self.removalBatch)
        }
        let spared = expired.isEmpty ? [] : inUse()
        var removed = 0
        for id in expired {
            if spared.contains(CheckpointFile.originalID(of: id)), try await keep(id) { continue }
            if id.hasPrefix(StoredFile.Kind.attachment.rawValue) { try await extend(id, by: ownerStatus) }
            try await call { backend throws(StorageError) in try await backend.remove(id, ifExpiredAt: now) }
            removed += 1
        }
        return removed
    }

    /// An attachment is stored before its owner exists. If the owner has come, its deletion removes the attachment.
    private func extend(_ id: String, by ownerStatus: (StoredFile) async -> FileOwner.Status)
        async throws(FileStoreError)
    {
        guard let file = try await call({ backend throws(StorageError) in try await backend.file(id) }),
            file.sha256 != nil
        else { return }
        let expiry: Int64
        switch await ownerStatus(file) {
        case .absent: return
        case .unknown: expiry = time(in: limits.uploadLifetime)
        case .present: expiry = time(in: Self.resultLifetime)
        case .inUse:
            let age = Duration.microseconds(time(in: .zero) - file.createdAt)
            expiry = time(in: min(max(age / 2, Self.packCheckDelays.lowerBound), Self.packCheckDelays.upperBound))
        }
        _ = try await call { backend throws(StorageError) in try await backend.keep(id, until: expiry) }
    }

    private func time(in duration: Duration) -> Int64 {
        clock().microsecondsSince1970 + Int64(duration / .microseconds(1))
    }

    func call<Value>(
        _ body: (any FileBackend) async throws(StorageError) -> Value
    ) async throws(FileStoreError) -> Value {
        do throws(StorageError) {
            return try await body(backend)
        } catch {
            throw .unavailable(error)
        }
    }
}

// MARK: Writing

extension FileStore {
    /// Stores the pieces that `next` returns until it returns nil. If either throws, nothing is kept.
    /// - Parameter expectedBytes: if known, a file over the limit or the quota is refused before it is read.
    public func write(
        _ kind: StoredFile.Kind, name: String, tenant: String, owner: String, customer: Customer? = nil,
        expectedBytes: Int = 0, next: () async throws -> [UInt8]?
    ) async throws -> StoredFile {
        guard isShared else { throw FileStoreError.noSharedStore }
        var file = newFile("\(kind.rawValue)_\(Self.randomName())", kind, name: name, tenant: tenant, owner: owner)
        file.customer = customer?.digest(tenant: tenant)
        try await requireRoom(for: expectedBytes, in: file, isNew: true)
        return try await write(file, next: next)
    }

    static func randomName() -> String { Hexadecimal.text((0..<16).map { _ in UInt8.random(in: .min ... .max) }) }

    func newFile(_ id: String, _ kind: StoredFile.Kind, name: String, tenant: String, owner: String) -> StoredFile {
        StoredFile(
            id: id, kind: kind, tenant: tenant, owner: owner, name: name, bytes: 0, createdAt: time(in: .zero),
            expiresAt: time(in: Self.stallTimeout))
    }

    /// Checks the quota only for an upload.
    /// - Parameter lifetime: replaces that of the file's kind.
    /// - Parameter finish: runs after the last chunk, and before the file is complete.
    func write(
        _ newFile: StoredFile, lifetime: Duration? = nil, next: () async throws -> [UInt8]?,
        finish: (inout StoredFile) async throws -> Void = { _ in }
    ) async throws -> StoredFile {
        var file = newFile
        try await call { backend throws(StorageError) in try await backend.create(file) }
        do {
            var (pending, digest, isAtEnd) = ([UInt8](), StreamDigest(), false)
            while !isAtEnd {
                if let piece = try await next() { pending += piece } else { isAtEnd = true }
                while pending.count >= (isAtEnd ? 1 : Self.chunkBytes) {
                    let chunk = Array(pending.prefix(Self.chunkBytes))
                    pending.removeFirst(chunk.count)
                    digest.update(chunk)
                    try await append(chunk, to: &file)
                }
            }
            try await finish(&file)
            file.sha256 = digest.text
            file.expiresAt = time(in: lifetime ?? self.lifetime(of: file.kind))
            try await requireOpen(call { backend throws(StorageError) in try await backend.complete(file) })
            return file
        } catch {
            // In a task of its own, because this one may be cancelled. If it fails, the file expires.
            await Task { try? await discard(newFile.id) }.value
            throw error
        }
    }

    private func lifetime(of kind: StoredFile.Kind) -> Duration {
        switch kind {
        case .upload, .attachment: limits.uploadLifetime
        case .findings: limits.findingsLifetime
        case .checkpoint: Self.checkpointLifetime
        case .result: Self.resultLifetime
        }
    }

    private func append(_ chunk: [UInt8], to file: inout StoredFile) async throws(FileStoreError) {
        try await requireRoom(for: chunk.count, in: file, isNew: false)
        file.expiresAt = time(in: Self.stallTimeout)
        try await requireOpen(call { backend throws(StorageError) in try await backend.append(chunk, to: file) })
        file.bytes += chunk.count
    }

    private func requireRoom(for bytes: Int, in file: StoredFile, isNew: Bool) async throws(FileStoreError) {
        // The size of a worker's value is known, and checked, before its first chunk.
        let isUpload = file.kind == .upload
        guard isUpload || isNew && file.kind.countsTowardsQuota else { return }
        guard !isUpload || bytes <= limits.uploadBytes - file.bytes else { throw .tooLarge(limit: limits.uploadBytes) }
        let usage = try await usage(tenant: file.tenant, owner: file.owner)
        guard usage.bytes + bytes <= limits.quotaBytes else { throw .overQuota(limit: limits.quotaBytes) }
        guard !isNew || !isUpload || usage.uploads < limits.uploadsPerUser else {
            throw .tooManyUploads(limit: limits.uploadsPerUser)
        }
    }

    /// A failover of PostgreSQL can lose the chunks written so far.
    private func requireOpen(_ isOpen: Bool) throws(FileStoreError) {
        guard isOpen else { throw .unavailable(.unavailable(reason: "the store lost part of the file")) }
    }
}

// MARK: Reading

extension FileStore {
    /// Returns a file's chunks in order. The content is verified only once `next` has returned nil.
    public struct Reader: Sendable {
        fileprivate let store: FileStore
        fileprivate let file: StoredFile
        fileprivate var offset: Int = 0
        fileprivate var digest = StreamDigest()

        public mutating func next() async throws(FileStoreError) -> [UInt8]? {
            guard offset < file.bytes else {
                guard digest.text == file.sha256 else { throw .damaged }
                return nil
            }
            let (start, id) = (offset, file.id)
            let chunk = try await store.call { backend throws(StorageError) in
                try await backend.chunk(at: start, of: id)
            }
            guard let chunk, !chunk.isEmpty else { throw .damaged }
            offset += chunk.count
            digest.update(chunk)
            return chunk
        }
    }

    public func reader(of file: StoredFile) -> Reader { Reader(store: self, file: file) }

    /// Reads a whole file into memory.
    public func content(of file: StoredFile) async throws(FileStoreError) -> [UInt8] {
        var reader = reader(of: file)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(file.bytes)
        while let chunk = try await reader.next() { bytes += chunk }
        return bytes
    }
}
