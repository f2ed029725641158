public import ClusterState
import FoundationEssentials
import SwiftProtobuf

/// Whether the caller may do this is the route's to say; here it is only told who it was.
extension AccessControl {
    /// - Parameter idempotency: of a client that may ask twice.
    /// - Throws: `rejected(alreadyExists)` also for the name of a user who was removed; `rejected(repeated)` if the
    ///   same request has made the user before.
    public func makeUser(
        _ name: String, _ change: UserChange, by principal: Principal, act: Act, idempotency: IdempotencyKey? = nil
    ) async throws(AccessFailure) -> UserView {
        let hash = try await hash(of: change.password, for: name)
        var command = UserPut.with {
            $0.name = name
            $0.spec = change.applied(to: UserSpec(), passwordHash: hash)
            $0.requestedBy = principal.name
        }
        if let idempotency {
            command.idempotency = hash == nil ? idempotency : try await hidingPassword(idempotency)
        }
        return try await put(command, act: act)
    }

    /// The state keeps a digest of the request's body. The password in it must be as hard to guess from that as from
    /// its own hash.
    private func hidingPassword(_ idempotency: IdempotencyKey) async throws(AccessFailure) -> IdempotencyKey {
        let body = Base64.text(Array(idempotency.bodyDigest))
        let salt = Array("\(idempotency.principal) \(idempotency.route) \(idempotency.key)".utf8)
        let cost = configuration.passwordCost
        let digest = try await compute { PasswordHash.digest(body, salt, cost) }
        var hidden = idempotency
        hidden.bodyDigest = Data(digest)
        return hidden
    }

    /// Another password ends all logins of the user, and opens an account that wrong ones have locked.
    ///
    /// - Parameter observed: the revision that the caller has seen; nil to change whatever there is.
    /// - Throws: `rejected(stale)` if the user has another revision.
    public func changeUser(
        _ name: String, _ change: UserChange, observed: Revision?, by principal: Principal, act: Act
    ) async throws(AccessFailure) -> UserView {
        let hash = try await hash(of: change.password, for: name)
        try await catchUp()
        for _ in 0..<Self.attempts {
            guard let user = log.state.user(tenant: tenant, name: name) else { throw .rejected(.unknownUser) }
            if let observed, observed != user.revision { throw .rejected(.stale) }
            let command = UserPut.with {
                $0.name = name
                $0.observedRevision = user.record.revision
                $0.spec = change.applied(to: user.record.spec, passwordHash: hash)
                $0.requestedBy = principal.name
                $0.endsLogins = hash != nil
            }
            do throws(AccessFailure) {
                return try await put(command, act: act)
            } catch {
                guard observed == nil, error == .rejected(.stale) else { throw error }
            }
        }
        throw .rejected(.stale)
    }

    /// The user is out at once, with all logins and keys. Nobody gets the name again, and whom an identity
    /// provider has vouched for it does not bring back.
    public func removeUser(_ name: String, by principal: Principal, act: Act) async throws(AccessFailure) {
        let command = UserRemoved.with {
            $0.name = name
            $0.requestedBy = principal.name
        }
        try await commit(.userRemoved(command), act: act)
    }

    /// Ends all logins of the caller's user, this one included.
    ///
    /// - Throws: `invalid` for a wrong old password, which counts like one at a login.
    public func changePassword(
        of principal: Principal, from old: String, to new: String, act: Act
    ) async throws(AccessFailure) {
        try Self.checkPassword(new, for: principal.name)
        let origin = Origin(address: act.address, requestID: act.requestID)
        do throws(AccessFailure) {
            _ = try await user(named: principal.name, withPassword: old, from: origin)
        } catch {
            guard error == .refused(.invalid) else { throw error }
            throw .invalid(field: "old_password", reason: "is incorrect")
        }
        var change = UserChange()
        change.password = new
        _ = try await changeUser(principal.name, change, observed: nil, by: principal, act: act)
    }

    /// Makes the first administrator if the cluster has never had a user.
    ///
    /// - Parameter password: nil to have one made.
    /// - Returns: what nobody is told again; nil if there was a user, also if another node has made the first one just
    ///   now.
    public func makeFirstAdministrator(
        password: String?
    ) async throws(AccessFailure) -> (name: String, password: String)? {
        if log.state.hasUsers { return nil }
        try await catchUp()
        if log.state.hasUsers { return nil }
        let name = "admin"
        let password = password ?? Base62.random(length: 22)
        let hash = try await hash(of: password, for: name) ?? ""
        let command = UserPut.with {
            $0.name = name
            $0.spec.roles = [Role.admin.rawValue]
            $0.spec.passwordHash = hash
            $0.requestedBy = "node/\(node)"
        }
        do throws(AccessFailure) {
            _ = try await put(command, act: Act(by: "node/\(node)", "user.create", from: Origin(address: "")))
        } catch {
            guard error == .rejected(.alreadyExists) else { throw error }
            return nil
        }
        return (name, password)
    }

    // MARK: What all of them need

    func put(_ command: UserPut, act: Act?) async throws(AccessFailure) -> UserView {
        // What the operator's key has made belongs to no user.
        if command.name == operatorKey?.owner.name { throw .rejected(.alreadyExists) }
        do throws(AccessFailure) {
            try await commit(.userPut(command), act: act)
        } catch {
            throw Self.explained(error)
        }
        guard let user = log.state.user(tenant: tenant, name: command.name) else { throw .rejected(.unknownUser) }
        return user
    }

    private static func explained(_ failure: AccessFailure) -> AccessFailure {
        guard case .rejected(.invalid(let field)) = failure else { return failure }
        let limits = Limits.version1
        return switch field {
        case "name":
            .invalid(
                field: "name", reason: "must be 1 to \(limits.identifierBytes) characters of a-z, 0-9 and . _ - + @")
        case "spec.display_name":
            .invalid(field: "display_name", reason: "must be at most \(limits.nameBytes) bytes long")
        case "spec.email": .invalid(field: "email", reason: "must be at most \(limits.principalBytes) bytes long")
        default: failure
        }
    }

    private func hash(of password: String?, for name: String) async throws(AccessFailure) -> String? {
        guard let password else { return nil }
        try Self.checkPassword(password, for: name)
        let cost = configuration.passwordCost
        return try await compute { PasswordHash(of: password, cost: cost) }.text
    }

    /// Long enough is what counts (NIST SP 800-63B §5.1.1): nobody is made to put in a digit.
    private static func checkPassword(_ password: String, for name: String) throws(AccessFailure) {
        let characters = AccessConfiguration.passwordCharacters
        guard characters.contains(password.count) else {
            throw .invalid(
                field: "password", reason: "must have \(characters.lowerBound) to \(characters.upperBound) characters")
        }
        if password.lowercased() == name.lowercased() {
            throw .invalid(field: "password", reason: "must differ from the user name")
        }
    }
}
