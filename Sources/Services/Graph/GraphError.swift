public import Storage

public enum GraphError: Error, Sendable, Equatable {
    /// The task is not in PostgreSQL, or is hidden from the caller.
    case taskNotFound(String)
    case storage(StorageError)
}

/// Faults of the graph database other than those of the protocol.
enum GraphFault: Error, CustomStringConvertible {
    case concurrentWriter
    case unexpectedResult

    var description: String {
        switch self {
        case .concurrentWriter: "another writer has changed the graph"
        case .unexpectedResult: "the graph database returned an unexpected value"
        }
    }
}
