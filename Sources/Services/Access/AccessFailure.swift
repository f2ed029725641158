public import ClusterState
public import RaftServer

/// What a write of this room can end with.
public enum AccessFailure: Error, Equatable, Sendable {
    /// The caller has not shown who it is.
    case refused(AccessRefusal)
    /// The caller has shown who it is too long ago for this: more than so many seconds.
    case loginTooOld(limitSeconds: UInt64)
    /// A value that nobody can accept.
    case invalid(field: String, reason: String)
    /// What the state said against it.
    case rejected(Rejection)
    /// The log did not answer.
    case log(RequestError)
}

extension Rejection {
    /// Somebody else changed the same thing at the same time: whoever looks again can go on.
    var isConflict: Bool { self == .stale || self == .alreadyExists || self == .unknownCredential }
}
