public import Access
package import ClusterState
import JSON
import SwiftProtobuf

/// Who sends a request.
package struct Caller: Sendable {
    package var principal: Principal
    package var act: Act
    package var idempotency: IdempotencyKey?

    package init(_ principal: Principal, act: Act, idempotency: IdempotencyKey? = nil) {
        (self.principal, self.act, self.idempotency) = (principal, act, idempotency)
    }

    func act(on resource: String) -> Act {
        var act = act
        act.resource = resource
        return act
    }
}

/// The user whose permissions a rule, schedule or step runs with.
struct Owner: Codable, Sendable {
    var name: String
    /// What the saving key or login was allowed; nil for no such bound. The owner never has more.
    var permissions: [String]?
    /// The ID of the API key that saved it.
    var apiKey: String?
    var team: String?
    /// Why it is paused until it gets another owner.
    var revocation: String?

    var grant: Grant { Grant(user: name, apiKey: apiKey ?? "") }
    var ownership: Ownership { Ownership(owner: name, team: team ?? "") }
}

/// Looks up what owners may do at this moment.
public struct Owners: Sendable {
    private let accounts: AccessControl
    private let policy: PolicyAgent?
    var objects: ObjectAuthorizer { ObjectAuthorizer(policy: policy) }

    public init(accounts: AccessControl, policy: PolicyAgent?) { (self.accounts, self.policy) = (accounts, policy) }

    func owner(_ caller: Principal, of definition: JSONValue) throws(AutomationError) -> Owner {
        guard accounts.principal(named: caller.name) != nil else {
            throw .forbidden("rules and schedules need a user account; log in to AMAS once to create it")
        }
        var owner = Owner(name: caller.name, permissions: caller.permissions.map(\.rawValue).sorted())
        if case .apiKey(let id) = caller.credential { owner.apiKey = id }
        owner.team = definition["team"]?.stringValue
        return owner
    }

    func principal(of owner: Owner) throws(AutomationError) -> Principal {
        guard var principal = accounts.principal(named: owner.name) else {
            throw .forbidden("the owner \(owner.name) is disabled or was removed")
        }
        if let reason = owner.revocation ?? accounts.revocation(of: owner.grant, team: owner.ownership.team) {
            throw .forbidden(reason)
        }
        if let names = owner.permissions { principal.permissions.formIntersection(names.compactMap(Permission.init)) }
        if let key = owner.apiKey { principal.credential = .apiKey(id: key) }
        principal.defaultTeam = owner.ownership.team
        return principal
    }

    /// - Parameter path: the route that the policy is asked about.
    func principal(
        _ owner: Owner, needing permission: Permission, on id: String? = nil, path: String
    ) async throws(AutomationError) -> Principal {
        let principal = try principal(of: owner)
        guard principal.may(permission) else {
            throw .forbidden("\(owner.name) lacks the permission \(permission.rawValue)")
        }
        let question = PolicyQuestion(
            whether: principal, may: permission, toResource: id,
            in: .init(address: "", method: "POST", path: path))
        let isAllowed: Bool
        do throws(PolicyAgent.Unavailable) {
            isAllowed = try await policy?.allows(question) ?? true
        } catch {
            throw .unavailable("the policy agent is unavailable")
        }
        guard isAllowed else { throw .forbidden("the cluster's policy denies \(owner.name) \(permission.rawValue)") }
        return principal
    }

    func requireUse(of integration: Integration, by owner: Owner) async throws(AutomationError) {
        let path = "/api/v1/integrations/\(integration.id)/trigger"
        let principal = try await principal(owner, needing: .useIntegrations, on: integration.id, path: path)
        guard principal.reaches(integration.ownership) else {
            throw .forbidden("the integration belongs to another team")
        }
    }

    func submitter(_ owner: Owner) async throws(AutomationError) -> Principal {
        try await principal(owner, needing: .createTasks, path: "/api/v1/tasks")
    }
}

extension Act {
    /// The audit record of what a rule or schedule does for its owner.
    init(_ action: String, on resource: String, for owner: Owner, by source: String) {
        self.init()
        (actor, self.action, self.resource, details) = (owner.name, action, resource, "by \(source)")
    }
}

extension Owner {
    init(_ grant: Grant) { self.init(name: grant.user, apiKey: grant.apiKey) }
}
