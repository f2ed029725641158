import Access
import ClusterState
import Storage

// Whose a task is decides who may do something to it. Reading is for everybody who may read tasks at all.
extension Handlers {
    /// A route that does something to a task asks first whose it is, and each the policy: no handler can forget to.
    func guarded(_ route: Route) -> Route {
        let route = consented(route)
        guard case .needsForTask(let permission) = route.access else { return route }
        var result = route
        result.handler = { call throws(Problem) in
            try await requireReach(of: call, for: permission)
            return try await route.handler(call)
        }
        return result
    }

    /// Before anything else, an idempotency key included: a repetition is as good as the first request.
    private func requireReach(of call: Call, for permission: Permission) async throws(Problem) {
        if call.caller.reachesAllTasks { return }
        let creator = try await creator(of: try key(call))
        guard call.caller.may(permission, toTaskOf: creator) else {
            throw Problem(.forbidden, "the task belongs to another user")
        }
    }

    /// As the log has it, or PostgreSQL: it never changes, so that any copy will do.
    func creator(of key: TaskKey) async throws(Problem) -> String {
        if let creator = cluster.state.creator(of: key) { return creator }
        if let (task, _) = try? await archive?.entry(key, in: cluster.state) { return task.createdBy }
        // This node may be behind.
        if let creator = try await newest().creator(of: key) { return creator }
        // Since the first look the task may have come, gone to PostgreSQL, and left the live state.
        guard let stored = try await stored(key).get() else { throw notFound }
        return stored.createdBy
    }
}

extension ClusterState {
    /// Nil for a task that has left the state without being a dead letter.
    fileprivate func creator(of key: TaskKey) -> String? {
        task(key)?.spec.createdBy ?? deadLetter(key)?.record.createdBy
    }
}
