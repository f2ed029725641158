/// Decides who calls. Called on event loops for every request: must not wait.
public protocol AccessPolicy: Sendable {
    /// - Parameter authorization: the value of the header `Authorization`.
    func authenticate(_ authorization: String?, from origin: Origin) -> Result<Principal, AccessRefusal>

    func holder(of token: ConversationToken) -> Result<Principal, AccessRefusal>

    /// What a caller may do by now, for connections that stay open; nil once it is out. Costs a look at the state.
    func current(_ principal: Principal) -> Principal?
}

extension AccessPolicy {
    public func holder(of token: ConversationToken) -> Result<Principal, AccessRefusal> { .failure(.invalid) }

    /// Of a policy that lets nobody out again.
    public func current(_ principal: Principal) -> Principal? { principal }
}

/// Why nobody is let in. What it says goes to the client, so it tells nothing that a stranger should not know.
public enum AccessRefusal: Error, Equatable, Sendable {
    /// There is no credential in the request.
    case missing
    /// Unknown, revoked, or not well formed.
    case invalid
    case expired
    /// Too many wrong passwords, or logins at once.
    case tooMany(retryAfterSeconds: UInt64)
    /// The log cannot be asked now.
    case unavailable
}
