import ClusterState
import Digests

/// Where a browser is sent that wants to log in with the identity provider, and how it is known when it comes back.
public struct ProviderLogin: Sendable {
    public let url: String
    /// To be kept by the browser, in a cookie that no page can read.
    public let ticket: String
    public let lifetimeSeconds: UInt64
}

/// With what a browser comes back from the identity provider.
public struct ProviderAnswer: Sendable {
    public var code: String
    public var state: String
    /// Nil from a provider that does not say who it is (RFC 9207).
    public var issuer: String?

    public init(code: String, state: String, issuer: String?) {
        self.code = code
        self.state = state
        self.issuer = issuer
    }
}

extension AccessControl {
    public var hasIdentityProvider: Bool { identityProvider != nil }

    /// Whether the identity provider redirects browsers to an address with TLS.
    public var providerRedirectsToTLS: Bool { identityProvider?.settings.redirectURL.hasPrefix("https:") ?? false }

    /// - Throws: `refused(unavailable)` without an identity provider, or while nobody knows where it is.
    public func beginProviderLogin() async throws(AccessFailure) -> ProviderLogin {
        guard let identityProvider else { throw .refused(.unavailable) }
        let claims = claims(for: "", with: "", seconds: configuration.providerLoginSeconds)
        return ProviderLogin(
            url: try await identityProvider.address(for: PendingLogin(id: claims.id)),
            ticket: try signer.sign(claims, for: .providerLogin), lifetimeSeconds: configuration.providerLoginSeconds)
    }

    /// Logs in whom the identity provider has sent back, on any node, once.
    ///
    /// - Parameter ticket: of the `ProviderLogin` with which the browser went there.
    /// - Throws: `refused(invalid)` for an answer to another browser's login, or to none.
    public func finishProviderLogin(
        _ answer: ProviderAnswer, ticket: String, from origin: Origin
    ) async throws(AccessFailure) -> TokenPair {
        guard let identityProvider else { throw .refused(.unavailable) }
        let claims: TokenClaims
        do throws(AccessRefusal) {
            claims = try verifiedToken(ticket[...], for: .providerLogin, in: log.state).claims
        } catch {
            throw .refused(error)
        }
        let login = PendingLogin(id: claims.id)
        guard KeyedHash.areEqual(Array(answer.state.utf8), Array(login.state.utf8)),
            answer.issuer ?? identityProvider.settings.issuer == identityProvider.settings.issuer
        else { throw .refused(.invalid) }
        // Before anything is written: strangers without a code fill no log.
        let identity = try await identityProvider.identity(for: answer.code, of: login)
        try await spend(claims)
        return try await logIn(identity, from: origin)
    }

    /// Whoever has logged in here is whom the state knows, as with any login. Others are only who the token says.
    func principal(
        withTokenOf identityProvider: IdentityProvider, _ text: Substring
    ) throws(AccessRefusal) -> Principal {
        let claims = try identityProvider.claims(of: text)
        let state = log.state
        let expiresAt = claims.expiresAt * 1_000_000
        if let user = state.user(tenant: tenant, issuer: claims.issuer, subject: claims.subject) {
            guard let caller = principal(named: user.name, by: .identityProvider, in: state, until: expiresAt) else {
                throw .invalid
            }
            return caller
        }
        if state.isRemoved(tenant: tenant, issuer: claims.issuer, subject: claims.subject) { throw .invalid }
        var caller = Principal(
            name: Self.strangerPrefix + claims.subject, credential: .identityProvider,
            roles: identityProvider.settings.roles(of: claims), expiresAt: expiresAt)
        caller.join(identityProvider.settings.teams(of: claims), under: state.settings)
        return caller
    }

    /// As `current`, of a caller with a token of the identity provider.
    func current(ofProvider principal: Principal) -> Principal? {
        if principal.name.hasPrefix(Self.strangerPrefix) {
            let subject = String(principal.name.dropFirst(Self.strangerPrefix.count))
            let issuer = identityProvider?.settings.issuer ?? ""
            var caller = principal
            caller.join(principal.teams, under: log.state.settings)
            return log.state.isRemoved(tenant: tenant, issuer: issuer, subject: subject) ? nil : caller
        }
        return self.principal(named: principal.name, by: .identityProvider, in: log.state, until: principal.expiresAt)
    }

    /// No user's name has a colon.
    private static var strangerPrefix: String { "oidc:" }
}
