public import RaftServer
import Storage

/// Why the keyring cannot be listed, or a reseal cannot continue.
public enum KeyringError: Error, Sendable, Equatable {
    case read(RequestError)
    case write(RequestError)
    /// Some node might be unable to open what the first key seals. The text has the remedy.
    case nodesDisagree(String)
    /// The cluster could still be rolled back to a release that cannot read resealed checkpoints.
    case versionNotActive
    /// PostgreSQL or the file store has failed. The text names which.
    case store(String)

    init(_ error: StorageError) { self = .store("PostgreSQL: \(error)") }

    init(_ error: FileStoreError) {
        switch error {
        case .unavailable(let cause): self = .store("the file store (PostgreSQL or the object store): \(cause)")
        case .noSharedStore: self = .store("the file store: the nodes do not share one; set postgres.url")
        case .tooLarge, .overQuota, .tooManyUploads, .damaged: self = .store("the file store: \(error)")
        }
    }
}
