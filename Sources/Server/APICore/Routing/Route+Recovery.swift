import Access
import ClusterState
import Orchestration
import Storage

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

    /// PostgreSQL may have a later outcome of any task, and nothing in a response would show that it is outdated.
    func refusingOutdatedTasks(of cluster: any ClusterService) -> Route {
        let permissions = access.permissions
        guard !permissions.isEmpty, permissions.allSatisfy({ $0.rawValue.hasPrefix("task:") }) else { return self }
        let refusing = { (handler: @escaping Handler) -> Handler in
            { call throws(Problem) in
                if RollbackRecord(in: cluster.state)?.stopsWork == true {
                    throw Problem(.notReady, Cluster.rollbackReason)
                }
                return try await handler(call)
            }
        }
        var result = self
        result.handler = refusing(handler)
        result.tokenHandler = tokenHandler.map { TokenHandler($0.operation, handle: refusing($0.handle)) }
        return result
    }
}
