/// Bytes that are too large for the Raft log. Times are microseconds since 1970.
public struct StoredFile: Sendable, Equatable, Codable {
    public enum Kind: String, Sendable, Codable {
        case upload, findings
        /// A worker's large values. The file's name is the ID of its task.
        case checkpoint, result
        /// A file of a task or a conversation. Its name is the label of its `FileOwner`.
        case attachment

        var countsTowardsQuota: Bool { self != .findings }
    }

    public var id: String
    public var kind: Kind
    public var tenant: String
    public var owner: String
    public var name: String
    public var bytes: Int
    /// Nil while the file is being written, and after it was discarded.
    public var sha256: String?
    public var createdAt: Int64
    public var expiresAt: Int64
    /// Nil for the other kinds.
    public var attachment: AttachmentFields?
    /// The digest of the customer whose erasure deletes it. Reads from PostgreSQL leave it out.
    public var customer: String?
}

/// Where a `FileStore` keeps its files.
public protocol FileBackend: AttachmentIndex {
    var reachesAllNodes: Bool { get }

    func create(_ file: StoredFile) async throws(StorageError)
    /// - Returns: false unless the stored file is incomplete and `file.bytes` long. So does `complete`.
    func append(_ chunk: [UInt8], to file: StoredFile) async throws(StorageError) -> Bool
    /// Stores the digest and the expiry. The file is durable on return.
    func complete(_ file: StoredFile) async throws(StorageError) -> Bool
    /// Postpones the expiry of a complete file.
    func keep(_ id: String, until time: Int64) async throws(StorageError) -> Bool
    /// The file is gone for readers and for the quota. Its bytes may stay until `remove`.
    func discard(_ id: String) async throws(StorageError)
    /// Discards the checkpoints and results of a task.
    func discardValues(ofTask id: String, tenant: String) async throws(StorageError)
    /// Also discards those that are still being written.
    func discardFiles(ofCustomer digest: String) async throws(StorageError)
    /// Deletes at once the bytes that `remove` leaves for later.
    func deleteRemovedBytes() async throws(StorageError)
    func remove(_ id: String, ifExpiredAt time: Int64) async throws(StorageError)

    func file(_ id: String) async throws(StorageError) -> StoredFile?
    /// The complete files that have one of these IDs, or are copies of such a file (see `CheckpointFile`).
    func filesAndCopies(_ ids: [String]) async throws(StorageError) -> [StoredFile]
    /// The bytes from an offset at which a chunk was appended; nil if they are missing.
    func chunk(at start: Int, of id: String) async throws(StorageError) -> [UInt8]?
    /// Complete uploads, newest first.
    func uploads(tenant: String, owner: String) async throws(StorageError) -> [StoredFile]
    /// Includes uploads in progress. The bytes include checkpoints and results.
    func usage(tenant: String, owner: String) async throws(StorageError) -> (bytes: Int, uploads: Int)
    /// The complete files of a customer, and the attachments of these owners.
    func fileCount(ofCustomer digest: String, orOwners owners: [String]) async throws(StorageError) -> Int
    func expired(at time: Int64, limit: Int) async throws(StorageError) -> [String]
}
