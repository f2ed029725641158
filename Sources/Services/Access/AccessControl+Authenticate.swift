public import ClusterState

extension AccessControl {
    public func authenticate(_ authorization: String?, from origin: Origin) -> Result<Principal, AccessRefusal> {
        if let operatorKey, case .success(let caller) = operatorKey.authenticate(authorization, from: origin) {
            return .success(caller)
        }
        guard let token = authorization.flatMap(BearerToken.init)?.text else { return .failure(.missing) }
        guard !isIsolated else { return .failure(.unavailable) }
        if let lease = LeaseToken(token) { return principal(withLease: lease) }
        do throws(AccessRefusal) {
            return .success(
                try token.hasPrefix(APIKey.prefix) ? principal(withKey: token) : principal(withToken: token))
        } catch {
            guard log.hasRecovered else { return .failure(.unavailable) }
            guard error == .invalid, let identityProvider else { return .failure(error) }
            return Result { () throws(AccessRefusal) in try principal(withTokenOf: identityProvider, token) }
        }
    }

    /// Whether somebody may have been shut out long ago without a word of it here.
    var isIsolated: Bool {
        guard let duration = silence() else { return true }
        return duration >= .seconds(configuration.isolatedSeconds)
    }

    public func current(_ principal: Principal) -> Principal? {
        if let id = principal.conversationToken { return holder(ofToken: id) }
        switch principal.credential {
        case .operatorKey: return principal
        case .lease: return nil
        case .identityProvider: return current(ofProvider: principal)
        case .login(let id), .apiKey(let id):
            var caller = self.principal(with: id, in: log.state)
            caller?.expiresAt = principal.expiresAt
            return caller
        }
    }

    /// A user's current permissions, for work that is done in their name; nil if the user is unknown or disabled.
    public func principal(named name: String) -> Principal? {
        if let owner = operatorKey?.owner, owner.name == name { return owner }
        return principal(named: name, by: .identityProvider, in: log.state)
    }

    /// What the credential that has started a run may do now, in the name of the run's user.
    public func principal(of grant: Grant) -> Principal? {
        guard var caller = principal(named: grant.user) else { return nil }
        if !grant.startedBy.isEmpty {
            caller.permissions.formIntersection(principal(named: grant.startedBy)?.permissions ?? [])
        }
        guard !grant.apiKey.isEmpty else { return caller }
        let state = log.state
        let key = state.currentKey(for: grant.apiKey, tenant: tenant)
        // A task outlives the expiry of its key, and keeps what its own submission needed.
        caller.permissions.formIntersection(
            principal(with: key, in: state)?.permissions ?? [.createTasks, .useSecrets])
        caller.credential = .apiKey(id: key)
        return caller
    }

    /// Why no more work may start under a grant; nil while it is valid.
    public func revocation(of grant: Grant, team: String) -> String? {
        log.state.revocation(of: grant, tenant: tenant, needing: .user, team: team)
    }

    /// What the state says of whoever has a credential; nil once it has ended, or its user is gone or disabled.
    func principal(with id: String, in state: ClusterState) -> Principal? {
        guard let record = state.credential(tenant: tenant, id: id)?.record else { return nil }
        let expiresAt =
            record.expiresAt == 0 ? nil : state.wallTimeMicroseconds + (record.expiresAt - state.now.microseconds)
        switch record.spec.kind {
        case .login:
            return principal(named: record.spec.owner, by: .login(id: id), in: state, until: expiresAt)
        case .key(let key):
            var caller = principal(named: record.spec.owner, by: .apiKey(id: id), in: state, until: expiresAt)
            caller?.queues = key.queues
            caller?.boundTeam = key.team.isEmpty ? nil : key.team
            // A scope that this build does not know allows nothing; without any, all of them would.
            if !key.scopes.isEmpty {
                caller?.permissions.formIntersection(key.scopes.compactMap(Permission.init(rawValue:)))
            }
            return caller
        case .signingKey, .spent, nil:
            return nil
        }
    }

    func principal(
        named name: String, by credential: Principal.Credential, in state: ClusterState, until expiresAt: UInt64? = nil
    ) -> Principal? {
        guard let spec = state.user(tenant: tenant, name: name)?.record.spec, !spec.isDisabled else { return nil }
        var caller = Principal(
            name: name, tenant: tenant, credential: credential, roles: spec.roles.compactMap(Role.init(rawValue:)),
            expiresAt: expiresAt)
        caller.join(spec.allTeams, under: state.settings)
        return caller
    }
}
