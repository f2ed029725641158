public import Access
package import ClusterState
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
}

/// Looks up what owners may do at this moment.
public struct Owners: Sendable {
    private let accounts: AccessControl
    private let policy: PolicyAgent?

    public init(accounts: AccessControl, policy: PolicyAgent?) { (self.accounts, self.policy) = (accounts, policy) }

    func owner(_ caller: Principal) throws(AutomationError) -> Owner {
        guard accounts.principal(named: caller.name) != nil else {
            throw .forbidden("rules and schedules need a user account; log in to AMAS once to create it")
        }
        return Owner(name: caller.name, permissions: caller.permissions.map(\.rawValue).sorted())
    }

    /// - Parameter path: the route that the policy is asked about.
    func principal(
        _ owner: Owner, needing permission: Permission, on id: String? = nil, of creator: String? = nil,
        method: String = "POST", path: String
    ) async throws(AutomationError) -> Principal {
        guard var principal = accounts.principal(named: owner.name) else {
            throw .forbidden("the owner \(owner.name) is disabled or was removed")
        }
        if let names = owner.permissions { principal.permissions.formIntersection(names.compactMap(Permission.init)) }
        guard principal.may(permission) else {
            throw .forbidden("\(owner.name) lacks the permission \(permission.rawValue)")
        }
        let question = PolicyQuestion(
            whether: principal, may: permission, toResource: id, of: creator,
            in: .init(address: "", method: method, path: path))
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
        _ = try await principal(
            owner, needing: .useIntegrations, on: integration.id, path: "/api/v1/integrations/\(integration.id)/trigger"
        )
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
