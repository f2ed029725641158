/// What the file store records of an attachment besides its chunks.
public struct AttachmentFields: Sendable, Equatable, Codable {
    /// A deletion of its conversation after this revision erases it. It is 0 for other owners.
    public var revision: UInt64
    /// The conversation token that has uploaded it, or 0.
    public var token: UInt64
    /// The ID in its references, which its copies share. This and the following are set when the file is complete.
    public var referenceID = ""
    var envelope: [UInt8] = []
    /// The key that seals the envelope. It is empty without a keyring.
    public var keyID = ""
}

/// Selects the copies of a file: first those of `owner`, then those that count against the quota of `user`.
public struct AttachmentQuery: Sendable {
    static let limit = 32

    var referenceID: String
    var tenant: String
    var owner: String
    var user = ""
    var includesOtherOwners = false
    /// Whether a reference names it. It is then reported as absent only if no node can still write it again.
    var isExpected = true
}

/// The part of a `FileBackend` that finds attachments. It returns only complete ones.
public protocol AttachmentIndex: Sendable {
    func attachments(_ query: AttachmentQuery) async throws(StorageError) -> [StoredFile]
    /// The stored sizes of what a conversation token has uploaded.
    func attachmentSizes(ofOwner owner: String, token: UInt64) async throws(StorageError) -> [Int]
    /// Also discards those that are still being written.
    func discardAttachments(ofOwner owner: String, before revision: UInt64) async throws(StorageError)
    func attachmentCountsByKey() async throws(StorageError) -> [String: Int]
    /// In the order of their IDs.
    func attachments(notSealedWith keyID: String, from firstID: String, limit: Int) async throws(StorageError)
        -> [StoredFile]
    func replaceEnvelope(of file: StoredFile) async throws(StorageError)
}
