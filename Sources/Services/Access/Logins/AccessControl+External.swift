import ClusterState
import SwiftProtobuf

extension AccessControl {
    /// Logs in whom an identity provider vouches for. The first time it makes the user.
    ///
    /// - Throws: `refused(invalid)` for one who is disabled, or was removed.
    public func logIn(_ identity: ExternalIdentity, from origin: Origin) async throws(AccessFailure) -> TokenPair {
        try await signer.requireKey()
        let user = try await user(for: identity, from: origin)
        guard !user.record.spec.isDisabled else {
            tellRefusal(.invalid, of: user.name, from: origin)
            throw .refused(.invalid)
        }
        return try await openLogin(of: user, from: origin)
    }

    private func user(for identity: ExternalIdentity, from origin: Origin) async throws(AccessFailure) -> UserView {
        var identity = identity
        if !log.state.supportsTeams { identity.teams = nil }
        var name = identity.userName
        for _ in 0..<Self.attempts {
            guard !log.state.isRemoved(tenant: tenant, issuer: identity.issuer, subject: identity.subject) else {
                tellRefusal(.invalid, of: "", from: origin)
                throw .refused(.invalid)
            }
            let known = log.state.user(tenant: tenant, issuer: identity.issuer, subject: identity.subject)
            let spec = identity.applied(to: known?.record.spec)
            if let known, known.record.spec == spec { return known }
            let command = UserPut.with {
                $0.name = known?.name ?? name
                $0.observedRevision = known?.record.revision ?? 0
                $0.spec = spec
                $0.requestedBy = identity.issuer
            }
            let action = known == nil ? "user.create" : "user.update"
            do throws(AccessFailure) {
                return try await put(command, act: Act(by: command.name, action, from: origin))
            } catch {
                guard case .rejected(let rejection) = error, rejection.isConflict else { throw error }
            }
            // Somebody else has the name, or another login of the same user was faster.
            name = "\(identity.userName)-\(Base62.random(length: 6).lowercased())"
        }
        throw .rejected(.alreadyExists)
    }
}
