import Digests

/// The key of the nodes' configuration, with which a cluster begins: it opens everything, and needs neither user nor
/// log.
public struct OperatorKey: AccessPolicy {
    let digest: [UInt8]
    let owner: Principal

    /// - Precondition: the key is not empty.
    public init(_ key: String, name: String = "operator") {
        precondition(!key.isEmpty, "an empty key would let everybody in")
        digest = Digest.sha256(Array(key.utf8))
        owner = Principal(name: name, credential: .operatorKey, roles: [.admin])
    }

    public func authenticate(_ authorization: String?, from origin: Origin) -> Result<Principal, AccessRefusal> {
        guard let token = authorization.flatMap(BearerToken.init) else { return .failure(.missing) }
        // Digests have one length, so the comparison tells nothing about that of the key.
        let given = Digest.sha256(Array(token.text.utf8))
        return KeyedHash.areEqual(given, digest) ? .success(owner) : .failure(.invalid)
    }
}
