import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Raft
import Telemetry

extension AccountRoutes {
    /// `GET /api/v1/auth/me`: who calls, with what, and what they may do.
    func readAccount(_ call: Call) async throws(Problem) -> Answer {
        let caller = call.caller
        let state = try await state(for: call)
        var answer = Answer.json { json in
            json.field("name", caller.name)
            json.field("credential", object: caller.credential.write)
            json.field("expires_at", caller.expiresAt.map { WallTime(unsigned: $0).rfc3339 })
            json.field("permissions", strings: caller.permissions.names)
            json.field("reaches_all_tasks", caller.reachesAllTasks)
            json.field("teams", strings: caller.teams)
            json.field("reaches_all_teams", caller.scope == nil)
            json.name("user")
            if let user = state.user(tenant: caller.tenant, name: caller.name) {
                json.object(user.write)
            } else {
                json.null()
            }
        }
        answer.headers[.amasIndex] = state.revision.position
        return answer
    }

    /// `PATCH /api/v1/auth/me`: one's own password. All logins end with the old one.
    func changeAccount(_ call: Call) async throws(Problem) -> Answer {
        try requireLogin(call.caller)
        var fields = try fields(of: call, known: ["old_password", "password"])
        let old = fields.requiredText("old_password", 1...limits.passwordBytes)
        let new = fields.requiredText("password", 1...limits.passwordBytes)
        try fields.check()
        do throws(AccessFailure) {
            try await accounts.changePassword(
                of: call.caller, from: old, to: new, act: call.act("user/\(call.caller.name)"))
        } catch {
            throw Problem(error)
        }
        return nothing()
    }

    // MARK: Keys

    /// `GET /api/v1/auth/api-keys`: one's own, without what they are.
    func listKeys(_ call: Call) async throws(Problem) -> Answer {
        try keys(of: call.caller.name, in: try await state(for: call), call)
    }

    /// `GET /api/v1/users/{name}/api-keys`
    func listKeysOfUser(_ call: Call) async throws(Problem) -> Answer {
        let (user, state) = try await user(for: call)
        return try keys(of: user.name, in: state, call)
    }

    private func keys(of owner: String, in state: ClusterState, _ call: Call) throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let keys = state.credentials(tenant: call.caller.tenant, owner: owner).filter { $0.key != nil }
        let page = request.page(of: keys, id: \.id)
        let now = moment(in: state)
        return page.answer("api_keys", from: state, to: call) { json, key in json.object { key.write(to: &$0, now) } }
    }

    /// `POST /api/v1/auth/api-keys`: the answer is the only one that has the key itself. Who has lost it and asks again
    /// learns which one was made, to remove it.
    func createKey(_ call: Call) async throws(Problem) -> Answer {
        try requireLogin(call.caller)
        let idempotency = try idempotency(call)
        var fields = try fields(of: call, known: ["title", "scopes", "queues", "team", "lifetime_seconds"])
        let title = fields.requiredText("title", 1...limits.keyTitleBytes)
        let scopes = fields.words("scopes", of: Permission.self) ?? []
        let lifetime = fields.integer("lifetime_seconds", 1...limits.keyLifetimeSeconds)
        let team = fields.text("team", 1...Limits.version1.identifierBytes) ?? ""
        let queues = fields.queues(allowingAll: true) ?? []
        if queues.isEmpty, scopes == [.workQueues] { fields.refuse("queues", "is required with the scope queue:work") }
        try fields.check()
        if !queues.isEmpty { try cluster.state.requireWorkers(for: "a worker key") }
        if !team.isEmpty { try cluster.state.require(version: ClusterState.boundKeysSince, for: "a key with a team") }
        do throws(AccessFailure) {
            let made = try await accounts.makeKey(
                titled: title, scopes: scopes, queues: queues, team: team, lifetimeSeconds: lifetime.map { UInt64($0) },
                for: call.caller,
                act: call.act("user/\(call.caller.name)"), idempotency: idempotency)
            return created(cluster.state.credential(tenant: call.caller.tenant, id: made.id), made.secret)
        } catch {
            guard case .rejected(.repeated(let id)) = error,
                let key = cluster.state.credential(tenant: call.caller.tenant, id: id)
            else { throw Problem(error) }
            return repeated(created(key, nil))
        }
    }

    private func created(_ key: CredentialView?, _ text: String?) -> Answer {
        let now = moment(in: cluster.state)
        return secret(
            .json(status: 201) { json in
                json.field("key", text)
                key?.write(to: &json, now)
            })
    }

    /// `DELETE /api/v1/auth/api-keys/{key_id}`
    func deleteKey(_ call: Call) async throws(Problem) -> Answer {
        try requireLogin(call.caller)
        let id = call.parameters[0]
        return try await removeKey(id, of: call.caller.name, call)
    }

    /// `DELETE /api/v1/users/{name}/api-keys/{key_id}`: for one that has got about, whose owner is not at hand.
    func deleteKeyOfUser(_ call: Call) async throws(Problem) -> Answer {
        let (user, _) = try await user(for: call)
        try requireAuthority(over: user, call.caller)
        let id = call.parameters[1]
        return try await removeKey(id, of: user.name, call)
    }

    /// The state forgets a key when it expires, but what the key has started goes on.
    private func hasExpiredWithWork(_ id: String, of owner: String, _ call: Call) async throws(Problem) -> Bool {
        let state = cluster.state
        guard state.supportsTeams, state.credential(tenant: call.tenant, id: id) == nil else { return false }
        return try await Problem.offLoop {
            !StartedWork(of: owner, key: id, tenant: call.tenant, in: state).isEmpty
                && state.revocation(of: Grant(user: "", apiKey: id), tenant: call.tenant, needing: .user) == nil
        }
    }

    private func removeKey(_ id: String, of owner: String, _ call: Call) async throws(Problem) -> Answer {
        let successor = call.query["successor"]
        if successor == "" { throw .badRequest("successor", "must be the ID of an API key") }
        if let successor {
            try cluster.state.require(version: ClusterState.teamsSince, for: "successor")
            do throws(AccessFailure) {
                try await accounts.checkRemoval(ofKey: id, of: owner, successor: successor)
            } catch {
                throw Problem(error)
            }
            // First, so that the key's work never runs without its limits.
            try await passQuota(ofKey: id, to: successor, call)
        }
        do throws(AccessFailure) {
            try await accounts.removeKey(id, of: owner, successor: successor ?? "", act: call.act("key/\(id)"))
        } catch {
            guard error == .rejected(.unknownCredential), successor == nil,
                try await hasExpiredWithWork(id, of: owner, call)
            else {
                throw Problem(error)
            }
            do throws(AccessFailure) {
                try await accounts.revokeExpiredKey(id, act: call.act("key/\(id)"))
            } catch {
                throw Problem(error)
            }
        }
        // The limits may have changed just before the key was revoked.
        if let successor { try await passQuota(ofKey: id, to: successor, call) }
        return nothing()
    }
}

extension CredentialView {
    /// Nil for a credential of another kind.
    fileprivate var key: KeyCredential? {
        if case .key(let key)? = record.spec.kind { key } else { nil }
    }

    fileprivate func write(to json: inout JSONWriter, _ now: ClusterMoment) {
        json.field("key_id", id)
        json.field("title", key?.title)
        json.field("scopes", strings: key?.scopes ?? [])
        json.field("queues", strings: key?.queues ?? [])
        json.field("team", key.flatMap { $0.team.isEmpty ? nil : $0.team })
        json.field("created_at", WallTime(unsigned: record.createdWall).rfc3339)
        let end = record.expiresAt == 0 ? nil : now.wall(at: ClusterTime(microseconds: record.expiresAt))
        json.field("expires_at", end?.rfc3339)
        let used = key.flatMap { $0.usedWall == 0 ? nil : WallTime(unsigned: $0.usedWall) }
        json.field("last_used_at", used?.rfc3339)
    }
}

extension Principal.Credential {
    fileprivate func write(to json: inout JSONWriter) {
        switch self {
        case .operatorKey: json.field("kind", "operator_key")
        case .lease: json.field("kind", "lease")
        case .identityProvider: json.field("kind", "identity_provider")
        case .login(let id):
            json.field("kind", "login")
            json.field("id", id)
        case .apiKey(let id):
            json.field("kind", "api_key")
            json.field("id", id)
        }
    }
}
