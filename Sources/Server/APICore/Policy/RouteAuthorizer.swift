import Access
package import ClusterState
import Orchestration

/// Applies teams, task ownership and the operator's policy to the requests that the roles allow.
package struct RouteAuthorizer: RequestHandler {
    package let context: APIContext
    private let owner: @Sendable (TaskKey) async throws(Problem) -> Ownership

    /// - Parameter owner: returns the creator and the team of a task.
    package init(_ context: APIContext, owner: @escaping @Sendable (TaskKey) async throws(Problem) -> Ownership) {
        self.context = context
        self.owner = owner
    }

    /// Wraps the handler in the checks, so that no handler can omit them. They run before the idempotency key is looked
    /// up: a repeated request needs the same rights as the first.
    package func guarded(_ route: Route) -> Route { authorized(route).refusingOutdatedTasks(of: cluster) }

    private func authorized(_ route: Route) -> Route {
        guard route.isAboutTask, let permission = route.access.permissions.first else {
            return closedToLimitedKeys(consented(route))
        }
        var result = route
        result.handler = { call throws(Problem) in
            if context.objects.restricts(call.caller) || permission != .readTasks && !call.caller.reachesAllTasks {
                let key = try key(call)
                let request = ObjectAuthorizer.Request(
                    permission, on: key.id, of: try await owner(key), in: call.policyContext)
                try await require(request, call, missing: notFound)
            }
            return try await route.handler(call)
        }
        return result
    }

    /// With `user:admin`, a key could lift its limits, leave its team, or pass its work to another user.
    private func closedToLimitedKeys(_ route: Route) -> Route {
        guard route.access.permissions.contains(.changeUsers) else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            if case .apiKey(let id) = call.caller.credential,
                try await newest().isLimited(key: id, teams: call.caller.teams, tenant: call.tenant)
            {
                throw Problem(
                    .forbidden, "an API key cannot use user:admin while it or its user's team has usage limits")
            }
            return try await route.handler(call)
        }
        return result
    }

    /// Probes, and administration with the operator key, bypass the policy: both must work while it is unavailable.
    private func consented(_ route: Route) -> Route {
        guard let policy, !route.isProbe, !route.access.permissions.isEmpty else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            if !route.isAdministrative || call.caller.credential != .operatorKey {
                let left = try await policy.permissions(
                    route.access.permissions, leftTo: call.caller, on: call.parameters.first,
                    in: call.policyContext)
                if left.isEmpty { throw Problem(.forbidden, "denied by the cluster's policy") }
            }
            return try await route.handler(call)
        }
        return result
    }
}
