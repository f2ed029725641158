public import ClusterState
import FoundationEssentials
import Secrets
import SwiftProtobuf

/// Where a new file goes, and who is charged for it.
public struct FileDestination: Sendable {
    public var owner: FileOwner
    public var tenant: String
    /// The file counts against this user's quota.
    public var user: String
    /// The conversation token that uploads it, and the bytes that this token may upload in sum.
    public var token: (id: UInt64, limit: Int)?
    /// A pack has its own limit, and expires as a large checkpoint does.
    public var isPack = false
    /// Its erasure deletes the file, also before the file's task or conversation exists.
    public var customer: Customer?

    public init(_ owner: FileOwner, tenant: String, user: String) {
        self.owner = owner
        self.tenant = tenant
        self.user = user
    }

    public var label: String { owner.label(tenant: tenant) }
}

extension AttachmentStore {
    /// A small file counts this much against a token's limit, which bounds the number of its rows.
    private static let smallestTokenCharge = 16 << 10

    /// Ends a write whose owner already has an equal file.
    private struct Duplicate: Error {
        let existing: StoredFile
    }

    /// Stores the pieces that `next` returns until it returns nil. If either throws, nothing is kept.
    /// - Parameter expectedBytes: if known, a file that is too large is refused before it is read.
    /// - Returns: the new file, or the equal one that the owner has already.
    public func write(
        name: String, claimedType: String, to destination: FileDestination, expectedBytes: Int,
        next: () async throws -> [UInt8]?
    ) async throws -> Attachment {
        try await write(to: destination, expectedBytes: expectedBytes, next: next) { content in
            FileReference(
                name: name, claimedType: claimedType, start: content.start, size: content.size,
                sha256: content.digest.text, owner: destination.owner, tenant: destination.tenant)
        }
    }

    /// Gives another owner a copy with the same ID, unless it has one.
    public func copy(_ source: Attachment, to destination: FileDestination) async throws {
        if let existing = try await equalFile(source.reference.id, at: destination) { return try await keep(existing) }
        var reader = reader(of: source)
        let size = Int(source.reference.size)
        _ = try await write(to: destination, expectedBytes: size, next: { try await reader.next() }) { _ in
            source.reference
        }
    }

    /// Restarts the time within which the file's owner must come to exist.
    public func keep(_ file: StoredFile) async throws {
        guard try await files.keep(file.id) else { throw AttachmentError.lost }
    }

    private func write(
        to destination: FileDestination, expectedBytes: Int, next: () async throws -> [UInt8]?,
        describe: (SealingStream) -> FileReference
    ) async throws -> Attachment {
        guard files.isShared else { throw FileStoreError.noSharedStore }
        try checkSize(expectedBytes, destination)
        try await checkQuota(adding: expectedBytes, destination)
        let kind = StoredFile.Kind.attachment
        var file = files.newFile(
            "\(kind.rawValue)_\(FileStore.randomName())", kind, name: destination.label, tenant: destination.tenant,
            owner: destination.user)
        file.attachment = AttachmentFields(revision: destination.owner.revision, token: destination.token?.id ?? 0)
        file.customer = destination.customer?.digest(tenant: destination.tenant)
        var content = SealingStream()
        do {
            file = try await files.write(file, lifetime: destination.isPack ? FileStore.checkpointLifetime : nil) {
                while content.needsInput {
                    content.add(try await next())
                    try checkSize(content.size, destination)
                }
                return content.takeChunk()
            } finish: { file in
                let reference = describe(content)
                if let existing = try await equalFile(reference.id, at: destination) {
                    throw Duplicate(existing: existing)
                }
                // The quota now includes this file, and those that were written beside it.
                try await checkQuota(adding: 0, destination)
                try await seal(
                    Envelope(reference, of: destination.owner, key: content.key), in: &file, as: reference.id)
            }
        } catch let duplicate as Duplicate {
            try await keep(duplicate.existing)
            return try await open(duplicate.existing)
        } catch is FileStoreError where state().hasDeletedOwner(of: file) {
            // The erasure has discarded the incomplete file.
            throw AttachmentError.ownerDeleted
        }
        try await confirm(file, destination)
        return try await open(file)
    }

    /// A token must not attach what only the application has stored, so their files do not replace each other.
    private func equalFile(_ id: String, at destination: FileDestination) async throws -> StoredFile? {
        let query = AttachmentQuery(
            referenceID: id, tenant: destination.tenant, owner: destination.label, isExpected: false)
        return try await copies(query).first { destination.token == nil || $0.attachment?.token != 0 }
    }

    private func seal(_ envelope: Envelope, in file: inout StoredFile, as id: String) async throws {
        file.attachment?.referenceID = id
        let plain = Array(try JSONEncoder().encode(envelope))
        do throws(SecretError) {
            let sealed = try await vault.seal(plain, context: Envelope.context(of: file))
            file.attachment?.envelope = sealed.bytes
            file.attachment?.keyID = sealed.keyID
        } catch {
            throw AttachmentError.sealing(error)
        }
    }

    private func checkSize(_ bytes: Int, _ destination: FileDestination) throws(AttachmentError) {
        let limit = destination.isPack ? files.limits.packBytes : files.limits.attachmentBytes
        guard bytes <= limit else { throw .tooLarge(limit: limit, isPack: destination.isPack) }
        if let token = destination.token, bytes > token.limit { throw .overTokenLimit(bytes: token.limit) }
    }

    private func checkQuota(adding bytes: Int, _ destination: FileDestination) async throws(FileStoreError) {
        let used = try await files.usage(tenant: destination.tenant, owner: destination.user).bytes
        guard used + bytes <= files.limits.quotaBytes else { throw .overQuota(limit: files.limits.quotaBytes) }
    }

    /// These checks follow the write, so that neither a deletion nor a concurrent upload can be overlooked.
    private func confirm(_ file: StoredFile, _ destination: FileDestination) async throws {
        do throws(AttachmentError) {
            guard !state().hasDeletedOwner(of: file) else { throw .ownerDeleted }
            guard let token = destination.token else { return }
            let sizes = try await call { backend throws(StorageError) in
                try await backend.attachmentSizes(ofOwner: file.name, token: token.id)
            }
            let charged = sizes.reduce(0) { $0 + max(Self.smallestTokenCharge, Self.plainBytes(ofStored: $1)) }
            guard charged <= token.limit else { throw .overTokenLimit(bytes: token.limit) }
        } catch {
            // In a task of its own, because this one may be cancelled. If it fails, the file goes with its owner.
            await Task { try? await files.discard(file.id) }.value
            throw error
        }
    }

    private static func plainBytes(ofStored bytes: Int) -> Int {
        let chunks = (bytes + FileStore.chunkBytes - 1) / FileStore.chunkBytes
        return bytes - chunks * DataKey.overheadBytes
    }
}

/// Cuts a file's content into sealed chunks, and collects what describes it.
private struct SealingStream {
    let key = DataKey()
    private(set) var start: [UInt8] = []
    private(set) var size = 0
    private(set) var digest = StreamDigest()
    private var pending: [UInt8] = []
    private var hasEnded = false

    var needsInput: Bool { !hasEnded && pending.count < AttachmentStore.plainChunkBytes }

    /// - Parameter piece: nil at the end.
    mutating func add(_ piece: [UInt8]?) {
        guard let piece else {
            hasEnded = true
            return
        }
        start += piece.prefix(FileReference.signatureBytes - start.count)
        size += piece.count
        digest.update(piece)
        pending += piece
    }

    mutating func takeChunk() -> [UInt8]? {
        guard !pending.isEmpty else { return nil }
        let offset = size - pending.count
        let chunk = Array(pending.prefix(AttachmentStore.plainChunkBytes))
        pending.removeFirst(chunk.count)
        return key.seal(chunk, at: offset)
    }
}
