import Access
package import ClusterState

/// Applies task ownership and the operator's policy to the requests that the roles allow.
package struct RouteAuthorizer: RequestHandler {
    package let context: APIContext
    private let owner: @Sendable (TaskKey) async throws(Problem) -> String

    /// - Parameter owner: returns the name of the user who created a task.
    package init(_ context: APIContext, owner: @escaping @Sendable (TaskKey) async throws(Problem) -> String) {
        self.context = context
        self.owner = owner
    }

    /// Wraps the handler in both checks, so that no handler can omit them.
    package func guarded(_ route: Route) -> Route {
        let route = consented(route)
        guard case .needsForTask(let permission) = route.access else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            try await requireReach(of: call, for: permission)
            return try await route.handler(call)
        }
        return result
    }

    /// Runs before the idempotency key is looked up: a repeated request needs the same rights as the first.
    private func requireReach(of call: Call, for permission: Permission) async throws(Problem) {
        if call.caller.reachesAllTasks { return }
        let creator = try await self.owner(try key(call))
        guard call.caller.may(permission, toTaskOf: creator) else {
            throw Problem(.forbidden, "the task belongs to another user")
        }
    }

    /// Probes, and administration with the operator key, bypass the policy: both must work while it is unavailable.
    private func consented(_ route: Route) -> Route {
        guard let policy, !route.isProbe, !route.access.permissions.isEmpty else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            if !route.isAdministrative || call.caller.credential != .operatorKey {
                let owner = try await route.isAboutTask ? self.owner(key(call)) : nil
                let left = try await policy.permissions(
                    route.access.permissions, leftTo: call.caller, on: call.parameters.first, of: owner,
                    in: call.policyContext)
                if left.isEmpty { throw Problem(.forbidden, "denied by the cluster's policy") }
            }
            return try await route.handler(call)
        }
        return result
    }
}
