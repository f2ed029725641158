public import ClusterState
import Digests
import FoundationEssentials
import SwiftProtobuf

/// Keys of users, for their programs.
extension AccessControl {
    /// - Parameters:
    ///   - scopes: what the key is cut down to; empty for all that its user may do.
    ///   - queues: the worker queues that it serves. With them, `scopes` defaults to `queue:work` alone.
    ///   - team: the team that it is bound to; empty for none.
    ///   - lifetimeSeconds: nil for ever, at most ten years.
    ///   - idempotency: of a client that may ask twice.
    /// - Throws: `invalid` also for a caller that has not logged in: a stolen key must not make others, which would
    ///   outlive it; `loginTooOld`; `rejected(repeated)`, with the key's id, if the same request has made it before:
    ///   nobody can be told the key itself again.
    public func makeKey(
        titled title: String, scopes: [Permission], queues: [String] = [], team: String = "", lifetimeSeconds: UInt64?,
        for principal: Principal, act: Act,
        idempotency: IdempotencyKey? = nil
    ) async throws(AccessFailure) -> NewKey {
        guard case .login = principal.credential else {
            throw .invalid(field: "authorization", reason: "is not a user login: log in as a user to create API keys")
        }
        let scopes = queues.isEmpty ? scopes : scopes + [.workQueues]
        guard queues.isEmpty || !scopes.contains(.approveSteps) else {
            throw .invalid(field: "scopes", reason: "a worker key cannot have task:approve")
        }
        guard team.isEmpty || principal.teams.contains(team) else {
            throw .invalid(field: "team", reason: "must be one of your teams")
        }
        try checkKey(title, scopes, lifetimeSeconds, of: principal)
        try await requireFreshLogin(of: principal)
        let key = APIKey()
        var act = act
        // One that was made already takes no room, and is not this one.
        if !(idempotency.map { log.state.knows($0, tenant: tenant) } ?? false) {
            try checkRoom(of: principal)
            act.resource = "key/\(key.id)"
        }
        var command = CredentialPut.with {
            $0.id = key.id
            $0.spec.owner = principal.name
            $0.spec.key.title = title
            $0.spec.key.secretSha256 = Data(key.digest)
            $0.spec.key.scopes = Set(scopes).map(\.rawValue).sorted()
            $0.spec.key.queues = Set(queues).sorted()
            $0.spec.key.team = team
            $0.lifetimeMilliseconds = (lifetimeSeconds ?? 0) * 1_000
        }
        if let idempotency { command.idempotency = idempotency }
        try await commit(.credentialPut(command), act: act)
        return NewKey(id: key.id, secret: key.text)
    }

    private func checkKey(
        _ title: String, _ scopes: [Permission], _ lifetimeSeconds: UInt64?, of principal: Principal
    ) throws(AccessFailure) {
        let titleBytes = 1...Limits.version1.nameBytes
        guard titleBytes.contains(title.utf8.count) else {
            throw .invalid(field: "title", reason: "must be 1 to \(titleBytes.upperBound) bytes long")
        }
        let lifetimes = 1...AccessConfiguration.longestKeySeconds
        if let lifetimeSeconds, !lifetimes.contains(lifetimeSeconds) {
            throw .invalid(field: "lifetime_seconds", reason: "must be 1 to \(lifetimes.upperBound)")
        }
        if let missing = scopes.first(where: { !principal.may($0) }) {
            throw .invalid(field: "scopes", reason: "\(missing.rawValue) is not among your permissions")
        }
    }

    private func checkRoom(of principal: Principal) throws(AccessFailure) {
        let keys = log.state.credentials(tenant: tenant, owner: principal.name).count(where: \.isKey)
        guard keys < configuration.keysPerUser else {
            throw .rejected(.tooMany(limit: UInt64(configuration.keysPerUser)))
        }
    }

    /// - Parameter successor: another key of the same user, which continues this key's work; empty for none.
    /// - Throws: `rejected(unknownCredential)` also for somebody else's key.
    public func removeKey(_ id: String, of owner: String, successor: String = "", act: Act) async throws(AccessFailure)
    {
        try await checkRemoval(ofKey: id, of: owner, successor: successor)
        var command = CredentialsRemoved()
        command.ids = [id]
        command.successor = successor
        try await commit(.credentialsRemoved(command), act: act)
    }

    /// Throws what `removeKey` would, and changes nothing.
    public func checkRemoval(ofKey id: String, of owner: String, successor: String) async throws(AccessFailure) {
        try await catchUp()
        guard let key = log.state.credential(tenant: tenant, id: id), key.isKey, key.record.spec.owner == owner
        else { throw .rejected(.unknownCredential) }
        if !successor.isEmpty { try checkSuccessor(successor, of: key) }
    }

    public func revokeExpiredKey(_ id: String, act: Act) async throws(AccessFailure) {
        try await commit(.credentialsRemoved(.with { $0.expiredKey = id }), act: act)
    }

    private func checkSuccessor(_ id: String, of key: CredentialView) throws(AccessFailure) {
        let old = key.record.spec
        guard id != key.id, let new = log.state.credential(tenant: tenant, id: id), new.isKey,
            new.record.spec.owner == old.owner
        else { throw .invalid(field: "successor", reason: "must be the ID of another API key of \(old.owner)") }
        guard old.key.team.isEmpty || old.key.team == new.record.spec.key.team else {
            throw .invalid(field: "successor", reason: "must be bound to the team \(old.key.team) too")
        }
        let scopes = new.record.spec.key.scopes
        guard scopes.isEmpty || !old.key.scopes.isEmpty && old.key.scopes.allSatisfy(scopes.contains) else {
            throw .invalid(field: "successor", reason: "must have all scopes of the revoked key")
        }
    }

    func principal(withKey text: Substring) throws(AccessRefusal) -> Principal {
        let state = log.state
        guard let key = APIKey(text), let credential = state.credential(tenant: tenant, id: key.id), credential.isKey
        else { throw .invalid }
        guard KeyedHash.areEqual(key.digest, [UInt8](credential.record.spec.key.secretSha256)),
            let caller = principal(with: key.id, in: state)
        else { throw .invalid }
        noteUse(of: credential)
        return caller
    }

    /// In the background and now and then: it tells which keys nobody needs any more.
    private func noteUse(of key: CredentialView) {
        let now = clock()
        let interval = configuration.keyUseSeconds * 1_000_000
        guard !now.isWithin(interval, of: key.record.spec.key.usedWall),
            keyUses.begin(key.id, at: now, every: interval)
        else { return }
        let command = CredentialPut.with {
            $0.id = key.id
            $0.observedRevision = key.record.revision
            $0.spec = key.record.spec
            $0.spec.key.usedWall = now
        }
        Task {
            _ = try? await propose(.credentialPut(command))
            keyUses.end()
        }
    }
}

extension CredentialView {
    fileprivate var isKey: Bool {
        if case .key? = record.spec.kind { return true }
        return false
    }
}
