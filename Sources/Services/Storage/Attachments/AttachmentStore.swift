public import ClusterState
import FoundationEssentials
public import Secrets
import SwiftProtobuf

public enum AttachmentError: Error, Sendable {
    case store(FileStoreError)
    case sealing(SecretError)
    case tooLarge(limit: Int, isPack: Bool)
    /// The uploads of a conversation token would exceed its limit.
    case overTokenLimit(bytes: Int)
    /// The file's task or conversation was deleted while the file was written.
    case ownerDeleted
    /// Chunks are missing or have changed.
    case lost
}

/// The files of tasks and conversations, in the file store (`design/files.md`). It checks no permission.
public struct AttachmentStore: Sendable {
    /// A sealed chunk is exactly one chunk of the file store.
    static let plainChunkBytes = FileStore.chunkBytes - DataKey.overheadBytes

    public let files: FileStore
    let vault: SecretVault
    let state: @Sendable () -> ClusterState

    /// - Parameter state: returns this node's current state.
    public init(files: FileStore, vault: SecretVault?, state: @escaping @Sendable () -> ClusterState) {
        self.files = files
        self.vault = vault ?? SecretVault(keyringFile: "")
        self.state = state
    }

    /// The owner's copy of a file. One that a token has uploaded comes first.
    public func file(_ id: String, of owner: FileOwner, tenant: String) async throws(AttachmentError) -> Attachment? {
        let query = AttachmentQuery(referenceID: id, tenant: tenant, owner: owner.label(tenant: tenant))
        let found = try await copies(query)
        guard let stored = found.first(where: { $0.attachment?.token != 0 }) ?? found.first else { return nil }
        return try await open(stored)
    }

    /// The copies of all owners, beginning with those that a user can most likely read.
    /// - Parameter task: the root task whose copy comes first.
    public func copies(of id: String, tenant: String, user: String, task: String = "")
        async throws(AttachmentError) -> [StoredFile]
    {
        try await copies(
            AttachmentQuery(referenceID: id, tenant: tenant, owner: task, user: user, includesOtherOwners: true))
    }

    func copies(_ query: AttachmentQuery) async throws(AttachmentError) -> [StoredFile] {
        guard FileReference.isID(query.referenceID) else { return [] }
        let found = try await call { backend throws(StorageError) in try await backend.attachments(query) }
        let state = state()
        return found.filter { !state.hasDeletedOwner(of: $0) }
    }

    public func open(_ stored: StoredFile) async throws(AttachmentError) -> Attachment {
        let plain: [UInt8]
        do throws(SecretError) {
            plain = try await vault.open(Self.sealedEnvelope(of: stored), context: Envelope.context(of: stored))
        } catch {
            throw error == .damaged ? .lost : .sealing(error)
        }
        guard let envelope = try? JSONDecoder().decode(Envelope.self, from: Data(plain)) else { throw .lost }
        return envelope.attachment(stored)
    }

    /// Discards the files that an owner has got before a revision.
    public func discardFiles(ofOwner label: String, before revision: UInt64 = .max) async throws(AttachmentError) {
        try await call { backend throws(StorageError) in
            try await backend.discardAttachments(ofOwner: label, before: revision)
        }
    }

    func call<Value>(_ body: (any FileBackend) async throws(StorageError) -> Value) async throws(AttachmentError)
        -> Value
    {
        do throws(FileStoreError) {
            return try await files.call(body)
        } catch {
            throw .store(error)
        }
    }

    // MARK: Reading

    /// Returns a file's content in order. Each chunk is authenticated before it is returned.
    public struct Reader: Sendable {
        fileprivate var chunks: FileStore.Reader
        fileprivate let file: Attachment
        fileprivate var offset = 0

        public mutating func next() async throws(AttachmentError) -> [UInt8]? {
            guard offset < file.reference.size else { return nil }
            let sealed: [UInt8]?
            do throws(FileStoreError) {
                sealed = try await chunks.next()
            } catch {
                throw error == .damaged ? .lost : .store(error)
            }
            guard let chunk = sealed.flatMap({ file.key.open($0, at: offset) }) else { throw .lost }
            offset += chunk.count
            return chunk
        }
    }

    public func reader(of file: Attachment) -> Reader { Reader(chunks: files.reader(of: file.stored), file: file) }

    // MARK: The keyring

    /// The number of files by the key that seals them. The key's ID is empty for those without encryption.
    public func countsByKey() async throws(FileStoreError) -> [String: Int] {
        guard isActive else { return [:] }
        return try await files.call { backend throws(StorageError) in try await backend.attachmentCountsByKey() }
    }

    public func files(notSealedWith keyID: String, from firstID: String, limit: Int) async throws(FileStoreError)
        -> [StoredFile]
    {
        guard isActive else { return [] }
        return try await files.call { backend throws(StorageError) in
            try await backend.attachments(notSealedWith: keyID, from: firstID, limit: limit)
        }
    }

    /// Seals the file's envelope with the first key. Its chunks stay as they are.
    public func reseal(_ stored: StoredFile) async throws(AttachmentError) {
        var changed = stored
        do throws(SecretError) {
            let sealed = try await vault.reseal(Self.sealedEnvelope(of: stored), context: Envelope.context(of: stored))
            changed.attachment?.envelope = sealed.bytes
            changed.attachment?.keyID = sealed.keyID
        } catch {
            throw .sealing(error)
        }
        try await call { [changed] backend throws(StorageError) in try await backend.replaceEnvelope(of: changed) }
    }

    private var isActive: Bool { state().machineVersion >= ClusterState.filesSince }

    private static func sealedEnvelope(of stored: StoredFile) -> SealedBytes {
        SealedBytes(keyID: stored.attachment?.keyID ?? "", bytes: stored.attachment?.envelope ?? [])
    }
}
