import ClusterState
import FoundationEssentials
import SwiftProtobuf
import TextEncoding
import Threads

extension AccessControl {
    /// - Throws: `refused`: `invalid` whatever is wrong with name or password, `tooMany` after too many of these, and
    ///   while too many others log in.
    public func logIn(name: String, password: String, from origin: Origin) async throws(AccessFailure) -> TokenPair {
        try await signer.requireKey()
        let name = name.lowercased()
        do throws(AccessFailure) {
            let user = try await user(named: name, withPassword: password, from: origin)
            let tokens = try await openLogin(of: user, from: origin)
            await renewHash(of: user, password)
            return tokens
        } catch {
            if case .refused(let refusal) = error { tellRefusal(refusal, of: name, from: origin) }
            throw error
        }
    }

    /// The user whose password it is. Takes as long for a name that nobody has.
    func user(
        named name: String, withPassword password: String, from origin: Origin
    ) async throws(AccessFailure) -> UserView {
        guard (1...Limits.version1.identifierBytes).contains(name.utf8.count) else { throw .refused(.invalid) }
        try checkLocks(of: name, from: origin)
        // Another node may just have created the user or changed the password.
        await log.catchUp()
        let known = log.state.user(tenant: tenant, name: name)
        let hash = known.flatMap { PasswordHash($0.record.spec.passwordHash) } ?? nobodysPassword
        let isRight: Bool = try await compute { hash.matches(password) }
        // Others may have guessed in the meantime.
        try checkLocks(of: name, from: origin)
        guard isRight, let user = known, !user.record.spec.isDisabled else {
            countFailure(of: name, from: origin)
            throw .refused(.invalid)
        }
        forgetFailures(of: name, from: origin)
        return user
    }

    /// A hash is as strong as the parameters were when it was made. If this fails, the next login does it.
    private func renewHash(of user: UserView, _ password: String) async {
        let cost = configuration.passwordCost
        guard PasswordHash(user.record.spec.passwordHash)?.cost != cost else { return }
        guard let hash = await passwords.run({ PasswordHash(of: password, cost: cost) }) else { return }
        let command = UserPut.with {
            $0.name = user.name
            $0.observedRevision = user.record.revision
            $0.spec = user.record.spec
            $0.spec.passwordHash = hash.text
            $0.requestedBy = user.name
        }
        _ = try? await propose(.userPut(command))
    }

    func openLogin(of user: UserView, from origin: Origin) async throws(AccessFailure) -> TokenPair {
        let token = RefreshToken()
        let command = CredentialPut.with {
            $0.id = token.loginID
            $0.spec.owner = user.name
            $0.spec.login.refreshSha256 = Data(token.digest)
            $0.spec.login.refreshedWall = clock()
            $0.spec.login.address = origin.address.cut(toBytes: Limits.version1.addressBytes)
            $0.spec.login.client = origin.client.cut(toBytes: Limits.version1.addressBytes)
            $0.lifetimeMilliseconds = min(configuration.idleLoginSeconds, configuration.loginSeconds) * 1_000
        }
        try await commit(.credentialPut(command), act: Act(by: user.name, "auth.login", from: origin))
        // A new password ends the logins that there are. If it came while the old one was checked, this one is too late
        // for that.
        guard log.state.user(tenant: tenant, name: user.name)?.record.spec.passwordHash == user.record.spec.passwordHash
        else {
            try await commit(.credentialsRemoved(.with { $0.ids = [token.loginID] }), act: nil)
            throw .refused(.unavailable)
        }
        return try tokens(for: user, token)
    }

    func tokens(for user: UserView, _ token: RefreshToken) throws(AccessFailure) -> TokenPair {
        let seconds = configuration.accessTokenSeconds
        let claims = claims(for: user.name, with: token.loginID, seconds: seconds)
        return TokenPair(
            accessToken: try signer.sign(claims, for: .access), refreshToken: token.text,
            expiresInSeconds: claims.expiresAt - claims.issuedAt, user: user)
    }

    /// A name that nobody has is not told: people type their password there.
    func tellRefusal(_ refusal: AccessRefusal, of name: String, from origin: Origin) {
        let isKnown = log.state.user(tenant: tenant, name: name) != nil
        var act = Act(by: isKnown ? name : "unknown", "auth.login", from: origin)
        act.resultCode = .refused
        switch refusal {
        case .missing, .invalid, .expired: act.details = isKnown ? "wrong password, or disabled" : "no such user"
        case .tooMany: act.details = "too many attempts"
        case .unavailable: act.details = "unavailable"
        }
        failed(act, tenant)
    }

    /// - Throws: `tooMany` where the queue is full, or memory lacks.
    func compute<Value: Sendable>(
        _ body: @escaping @Sendable () -> Value?
    ) async throws(AccessFailure) -> Value {
        guard let value = await passwords.run(body) else { throw .refused(.tooMany(retryAfterSeconds: 5)) }
        return value
    }
}

extension Act {
    /// An act of access, which belongs to no task or the like.
    init(by actor: String, _ action: String, from origin: Origin, details: String = "") {
        self.init()
        self.actor = actor
        self.action = action
        self.details = details
        address = origin.address
        requestID = origin.requestID
    }
}
