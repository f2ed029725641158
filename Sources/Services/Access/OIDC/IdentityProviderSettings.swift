public import Egress

/// An identity provider (OpenID Connect), and what its word is worth here.
public struct IdentityProviderSettings: Sendable {
    /// Exactly as the provider writes it itself.
    public let issuer: String
    public let clientID: String
    /// Accepted in access tokens besides the client ID.
    public var audience: String?
    /// Nil for a client that has none.
    public var clientSecret: Secret?
    /// What is asked about the user, beside `openid`.
    public var scopes = ["profile", "email"]
    /// Where the provider sends browsers back to: `/api/v1/auth/oidc/callback` at the address that they know.
    public let redirectURL: String
    /// Where tokens name the user's groups; a name within another claim as in `realm_access.roles`. Nil: nowhere, and
    /// roles are given here.
    public var rolesClaim: String?
    /// What a group is here. One can be several things.
    public var roleMap: [(group: String, role: Role)] = []
    public var teamMap: [(group: String, team: String)] = []
    /// What everybody is whom the provider knows.
    public var defaultRoles: [Role] = []

    let url: EgressURL

    /// - Throws: what is wrong with the issuer's address.
    public init(issuer: String, clientID: String, redirectURL: String) throws(PolicyDenial) {
        self.issuer = issuer
        self.clientID = clientID
        self.redirectURL = redirectURL
        url = try EgressURL(issuer)
    }

    /// Exempt from the rules for targets that users name.
    public var endpoint: Endpoint { url.endpoint }

    func teams(of claims: ProviderClaims) -> [String] {
        let groups = rolesClaim.map(claims.texts(at:)) ?? []
        return Set(teamMap.filter { groups.contains($0.group) }.map(\.team)).sorted()
    }

    func roles(of claims: ProviderClaims) -> [Role] {
        let groups = rolesClaim.map(claims.texts(at:)) ?? []
        return defaultRoles + roleMap.filter { groups.contains($0.group) }.map(\.role)
    }
}
