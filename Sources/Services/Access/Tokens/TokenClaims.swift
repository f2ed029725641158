/// What a token says, under the names of RFC 7519 where they have one.
///
/// Nodes compare a token with how they would write it themselves (`SignedToken`): another claim needs a new machine
/// version.
struct TokenClaims: Codable, Equatable, Sendable {
    var issuer: String
    var audience: String
    var user: String
    /// What it ends with: the credential in the state by which the caller was let in.
    var credential: String
    /// Unique.
    var id: String
    /// Seconds since 1970.
    var issuedAt: UInt64
    var expiresAt: UInt64
    /// How far the state had come on the node that made it: one that is behind need not know the credential.
    var revision: UInt64
    /// Of a ticket: when the credential ends that asked for it, seconds since 1970.
    var callerExpiresAt: UInt64?

    private enum CodingKeys: String, CodingKey {
        case issuer = "iss"
        case audience = "aud"
        case user = "sub"
        case credential = "sid"
        case id = "jti"
        case issuedAt = "iat"
        case expiresAt = "exp"
        case revision = "rev"
        case callerExpiresAt = "caller_exp"
    }
}

/// What a token is good for. The header says it (`typ`), so that none is taken for another.
enum TokenPurpose: String {
    /// Requests.
    case access = "at+jwt"
    /// One WebSocket.
    case ticket = "ticket+jwt"
    /// The way back from the identity provider.
    case providerLogin = "login+jwt"
}
