import Orchestration

extension Route {
    /// A node that has not caught up since its start knows no agent, task or user for certain. It must not refuse a
    /// request for good because of that.
    func awaitingRecovery(of cluster: any ClusterService) -> Route {
        guard !isProbe, !access.permissions.isEmpty else { return self }
        var result = self
        result.handler = { [handler] call throws(Problem) in
            do throws(Problem) {
                return try await handler(call)
            } catch {
                guard error.dependsOnState, !cluster.hasRecovered else { throw error }
                throw Problem(.notReady, "this node has not caught up with the cluster yet")
            }
        }
        return result
    }
}
