public import ClusterState

/// What a client gets that has logged in.
public struct TokenPair: Sendable {
    /// For the header `Authorization` of each request.
    public let accessToken: String
    /// For `refresh`, once.
    public let refreshToken: String
    /// Of the access token.
    public let expiresInSeconds: UInt64
    public let user: UserView
}

extension TokenPair: CustomStringConvertible, CustomReflectable {
    /// Without the tokens, as is every dump.
    public var description: String { "tokens of \(user.name)" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
