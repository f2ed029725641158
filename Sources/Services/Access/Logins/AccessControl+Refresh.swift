public import ClusterState
import Digests
import FoundationEssentials
import SwiftProtobuf

extension AccessControl {
    /// A new pair for a refresh token, which is good once. Who has lost the answer gets the same again within ten
    /// seconds; after that an old token ends the login, because two have it and one of them stole it.
    ///
    /// - Throws: `refused(invalid)` for what is not, or no longer, the token of a login.
    public func refresh(_ text: String, from origin: Origin) async throws(AccessFailure) -> TokenPair {
        try await signer.requireKey()
        guard let token = RefreshToken(text) else { throw .refused(.invalid) }
        if log.state.credential(tenant: tenant, id: token.loginID) == nil { await log.catchUp() }
        var hasCaughtUp = false
        for _ in 0..<Self.attempts {
            guard let login = log.state.credential(tenant: tenant, id: token.loginID),
                let user = log.state.user(tenant: tenant, name: login.record.spec.owner), !user.record.spec.isDisabled
            else { throw .refused(.invalid) }
            let spec = login.record.spec.login
            if KeyedHash.areEqual(token.digest, [UInt8](spec.refreshSha256)) {
                guard let next = try await replace(token, of: login) else { continue }
                return try tokens(for: user, next)
            }
            if KeyedHash.areEqual(token.digest, [UInt8](spec.previousSha256)),
                clock().isWithin(configuration.repeatedRefreshSeconds * 1_000_000 + 1, of: spec.refreshedWall)
            {
                return try tokens(for: user, token.next(salt: [UInt8](spec.salt)))
            }
            // A node that is behind takes a newer token for an older one.
            guard hasCaughtUp else {
                try await catchUp()
                hasCaughtUp = true
                continue
            }
            try await endStolen(login, from: origin)
            throw .refused(.invalid)
        }
        throw .refused(.unavailable)
    }

    /// Nil if another request was faster.
    private func replace(_ token: RefreshToken, of login: CredentialView) async throws(AccessFailure) -> RefreshToken? {
        let now = clock()
        let begun = login.record.createdWall
        let limit = begun + configuration.loginSeconds * 1_000_000
        let logged = log.state.wallTimeMicroseconds
        // A refusal changes nothing, so the login works again if the clock is at fault and gets corrected.
        guard logged < limit, begun <= logged + configuration.clockLeewaySeconds * 1_000_000 else {
            throw .refused(.invalid)
        }
        let end = max(now, limit)
        let salt = [UInt8].random(count: 32)
        let next = token.next(salt: salt)
        let command = CredentialPut.with {
            $0.id = login.id
            $0.observedRevision = login.record.revision
            $0.spec = login.record.spec
            $0.spec.login.previousSha256 = Data(token.digest)
            $0.spec.login.refreshSha256 = Data(next.digest)
            $0.spec.login.salt = Data(salt)
            $0.spec.login.refreshedWall = now
            $0.lifetimeMilliseconds = min(configuration.idleLoginSeconds * 1_000, (end - now) / 1_000 + 1)
        }
        guard case .rejected(let rejection) = try await propose(.credentialPut(command)) else { return next }
        guard rejection.isConflict else { throw .rejected(rejection) }
        return nil
    }

    private func endStolen(_ login: CredentialView, from origin: Origin) async throws(AccessFailure) {
        let act = Act(
            by: login.record.spec.owner, "auth.logout", from: origin,
            details: "a refresh token was used again: somebody has stolen it")
        try await commit(.credentialsRemoved(.with { $0.ids = [login.id] }), act: act)
    }

    /// How long a login stays valid without a refresh.
    public var idleLoginSeconds: UInt64 { configuration.idleLoginSeconds }

    /// Revokes the login that issued a refresh token. Does nothing if there is no such login.
    public func logOut(_ refreshToken: String, from origin: Origin) async throws(AccessFailure) {
        guard let id = RefreshToken(refreshToken)?.loginID else { return }
        if log.state.credential(tenant: tenant, id: id) == nil { try await catchUp() }
        guard let login = log.state.credential(tenant: tenant, id: id) else { return }
        let act = Act(by: login.record.spec.owner, "auth.logout", from: origin)
        try await commit(.credentialsRemoved(.with { $0.ids = [id] }), act: act)
    }

    /// Ends the caller's login, or all logins of its user. Tokens, and whatever was opened with them, end with it on
    /// every node.
    ///
    /// - Throws: `invalid` for a caller that has not logged in and does not mean all.
    public func logOut(_ principal: Principal, everywhere: Bool, act: Act) async throws(AccessFailure) {
        var command = CredentialsRemoved()
        if case .login(let id) = principal.credential { command.ids = [id] }
        if everywhere { command.loginsOf = principal.name }
        guard everywhere || !command.ids.isEmpty else {
            throw .invalid(
                field: "authorization", reason: "is not a user login: revoke an API key instead of logging out")
        }
        try await commit(.credentialsRemoved(command), act: act)
    }
}
