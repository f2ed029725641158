import ClusterState
import SwiftProtobuf

/// Tickets: a browser can send no header with a WebSocket, and no token that lasts belongs into a URL.
extension AccessControl {
    /// A ticket that opens one WebSocket within 30 s, on any node.
    ///
    /// - Throws: `invalid` for a caller whom the state does not know.
    public func issueTicket(for principal: Principal) throws(AccessFailure) -> String {
        let credential: String
        switch principal.credential {
        case .operatorKey: credential = Self.operatorCredential
        case .login(let id), .apiKey(let id): credential = id
        case .lease: throw .refused(.invalid)
        case .identityProvider:
            throw .invalid(field: "authorization", reason: "belongs to the identity provider: log in with it first")
        }
        let claims = claims(
            for: principal.name, with: credential, seconds: configuration.ticketSeconds,
            callerExpiresAt: principal.expiresAt.map { $0 / 1_000_000 })
        return try signer.sign(claims, for: .ticket)
    }

    /// The caller who got the ticket, as the state knows it now. Nobody gets in with the same ticket again.
    public func redeemTicket(_ ticket: String, from origin: Origin) async throws(AccessFailure) -> Principal {
        let claims: TokenClaims
        do throws(AccessRefusal) {
            claims = try verifiedToken(ticket[...], for: .ticket, in: log.state).claims
        } catch {
            throw .refused(error)
        }
        try await spend(claims)
        let known =
            claims.credential == Self.operatorCredential
            ? operatorKey?.owner : principal(with: claims.credential, in: log.state)
        guard var caller = known, caller.name == claims.user else { throw .refused(.invalid) }
        caller.expiresAt = claims.callerExpiresAt.map { $0 * 1_000_000 }
        return caller
    }

    /// Returns once for a token, whichever nodes are shown it.
    ///
    /// - Throws: `refused(invalid)` every other time.
    func spend(_ claims: TokenClaims) async throws(AccessFailure) {
        let spent = CredentialPut.with {
            $0.id = "spent-\(claims.id)"
            $0.spec.spent = SpentCredential()
            // Longer than the slowest clock takes the token for good.
            let seconds = claims.expiresAt - claims.issuedAt + 4 * configuration.clockLeewaySeconds
            $0.lifetimeMilliseconds = seconds * 1_000
        }
        switch try await propose(.credentialPut(spent)) {
        case .rejected(.alreadyExists): throw .refused(.invalid)
        case .rejected(let rejection): throw .rejected(rejection)
        case .done, .task, .replayed, .batch: break
        }
    }

    /// No credential in the state has this id.
    private static var operatorCredential: String { "operator" }
}
