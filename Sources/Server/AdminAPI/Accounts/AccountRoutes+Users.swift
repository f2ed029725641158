import APICore
import APISupport
import Access
import ClusterState
import Egress
import HTTPTypes
import JSON
import Orchestration
import Raft
import Telemetry

extension AccountRoutes {
    /// `GET /api/v1/users`
    func listUsers(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await state(for: call)
        var page = request.page(of: state.users(tenant: call.caller.tenant), id: \.name)
        page.elements = try await readable(page.elements, by: .readUsers, call) { ($0.name, nil) }[...]
        return page.answer("users", from: state, to: call) { $0.object($1.write) }
    }

    /// `GET /api/v1/users/{name}`
    func readUser(_ call: Call) async throws(Problem) -> Answer { answer(try await user(for: call).user) }

    /// The user whom the path names, and the state that knows them.
    func user(for call: Call) async throws(Problem) -> (user: UserView, state: ClusterState) {
        var state = try await state(for: call)
        if state.user(tenant: call.caller.tenant, name: call.parameters[0]) == nil { state = try await newest() }
        guard let user = state.user(tenant: call.caller.tenant, name: call.parameters[0]) else {
            throw refusal(.unknownUser)
        }
        return (user, state)
    }

    /// `POST /api/v1/users`
    func createUser(_ call: Call) async throws(Problem) -> Answer {
        let idempotency = try idempotency(call)
        var fields = try fields(of: call, known: ["name"] + Self.userFields)
        let name = fields.requiredText("name", 1...limits.userNameBytes)
        var change = change(&fields)
        if change.roles == nil { fields.refuse("roles", "is required") }
        change.displayName = change.displayName ?? name
        try fields.check()
        try await requireAuthority(toGive: change, call.caller)
        do throws(AccessFailure) {
            return created(
                try await accounts.makeUser(
                    name, change, by: call.caller, act: call.act("user/\(name)"), idempotency: idempotency))
        } catch {
            guard case .rejected(.repeated(let id)) = error,
                let user = cluster.state.user(tenant: call.caller.tenant, name: id)
            else { throw Problem(error) }
            return repeated(created(user))
        }
    }

    private func created(_ user: UserView) -> Answer {
        var answer = answer(user)
        answer.status = 201
        answer.headers[.location] = "/api/v1/users/\(PercentEncoding.encode(user.name))"
        return answer
    }

    /// `PATCH /api/v1/users/{name}`: the fields that the body has.
    func changeUser(_ call: Call) async throws(Problem) -> Answer {
        let user = try await known(call)
        var fields = try fields(of: call, known: Self.userFields)
        let change = change(&fields)
        try fields.check()
        try await requireAuthority(toGive: change, call.caller)
        let observed = call.header(.ifMatch) == nil ? nil : user.revision
        do throws(AccessFailure) {
            return answer(
                try await accounts.changeUser(
                    user.name, change, observed: observed, by: call.caller, act: call.act("user/\(user.name)")))
        } catch {
            throw Problem(error)
        }
    }

    /// `DELETE /api/v1/users/{name}`
    func deleteUser(_ call: Call) async throws(Problem) -> Answer {
        let user = try await known(call)
        do throws(AccessFailure) {
            try await accounts.removeUser(user.name, by: call.caller, act: call.act("user/\(user.name)"))
        } catch {
            throw Problem(error)
        }
        return nothing()
    }

    /// `GET /api/v1/roles`
    func listRoles(_ call: Call) async throws(Problem) -> Answer {
        .json { json in
            json.name("roles")
            json.array(of: Role.allCases) { json, role in
                json.object { json in
                    json.field("role", role.rawValue)
                    json.field("permissions", strings: role.permissions.names)
                    json.field("reaches_all_tasks", role.reachesAllTasks)
                }
            }
            json.field("total", Role.allCases.count)
            json.name("next_cursor")
            json.null()
        }
    }

    // MARK: Parts

    private static let userFields = ["display_name", "email", "roles", "password", "disabled", "teams"]

    private func change(_ fields: inout BodyFields) -> UserChange {
        var change = UserChange()
        change.displayName = fields.text("display_name", 0...limits.displayNameBytes)
        change.email = fields.text("email", 0...limits.emailBytes)
        change.roles = fields.words("roles", of: Role.self)
        change.password = fields.text("password", 1...limits.passwordBytes)
        change.isDisabled = fields.flag("disabled")
        change.teams = fields.texts("teams", 1...Limits.version1.identifierBytes, atMost: Limits.version1.teamsPerUser)
        if change.teams?.allSatisfy(TeamName.isValid) == false { fields.refuse("teams", "each must be \(TeamName.expectation)") }
        return change
    }

    private func requireAuthority(toGive change: UserChange, _ caller: Principal) async throws(Problem) {
        if change.teams?.isEmpty == false { try cluster.state.require(version: ClusterState.teamsSince, for: "teams") }
        guard change.roles != nil || change.password != nil || change.teams != nil else { return }
        switch caller.credential {
        case .operatorKey, .login: break
        case .apiKey, .identityProvider, .lease:
            // Once stolen it must not become a login, which would outlast it.
            let givesAuthority = change.roles?.contains { $0.permissions.contains(.changeUsers) } ?? false
            guard change.password == nil, !givesAuthority else {
                throw Problem(.forbidden, "setting a password or granting a role with user:admin requires a user login")
            }
        }
        // A team opens its tasks to the user.
        guard change.teams == nil || caller.may(.readTasks) else {
            throw Problem(.forbidden, "teams: permission \(Permission.readTasks.rawValue) is required")
        }
        guard caller.holds(change.roles ?? []) else {
            throw Problem(.forbidden, "you cannot grant a role with permissions that you lack")
        }
        do throws(AccessFailure) {
            try await accounts.requireFreshLogin(of: caller)
        } catch {
            throw Problem(error)
        }
    }

    /// The user as it is now, unless the client knows another version, or has no say in it.
    private func known(_ call: Call) async throws(Problem) -> UserView {
        guard let user = try await newest().user(tenant: call.caller.tenant, name: call.parameters[0]) else {
            throw refusal(.unknownUser)
        }
        try call.requireVersion(user.entityTag)
        try requireAuthority(over: user, call.caller)
        return user
    }

    func answer(_ user: UserView) -> Answer {
        var answer = Answer.json(user.write)
        answer.headers[.eTag] = user.entityTag
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}

extension UserView {
    /// The entity tag of this version.
    fileprivate var entityTag: String { "\"\(record.revision)\"" }

    func write(to json: inout JSONWriter) {
        let spec = record.spec
        json.field("name", name)
        json.field("display_name", spec.displayName)
        json.field("email", spec.email.isEmpty ? nil : spec.email)
        json.field("roles", strings: spec.roles)
        json.field("teams", strings: spec.teams)
        json.field("group_teams", strings: spec.groupTeams)
        json.field("disabled", spec.isDisabled)
        json.field("has_password", !spec.passwordHash.isEmpty)
        json.field("identity_provider", spec.issuer.isEmpty ? nil : spec.issuer)
        json.field("created_by", record.createdBy)
        json.field("created_at", WallTime(unsigned: record.createdWall).rfc3339)
        json.field("updated_by", record.updatedBy)
        json.field("updated_at", WallTime(unsigned: record.updatedWall).rfc3339)
        json.field("revision", record.revision)
    }
}

extension Set<Permission> {
    /// In one order, whatever the set's.
    var names: [String] { map(\.rawValue).sorted() }
}
