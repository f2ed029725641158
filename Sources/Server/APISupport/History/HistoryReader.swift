import APICore
import Access
import ClusterState
import Logging
import Orchestration
import Storage

/// Runs the queries that only PostgreSQL can serve.
struct HistoryReader: RequestHandler {
    let context: APIContext
    /// Nil: the node has no PostgreSQL.
    let history: StoredHistory?

    /// Sums cannot be filtered afterwards, so the policy is queried first about everyone who has a task or may create
    /// one meanwhile. Creators beyond the limit are hidden.
    func hiddenCreators(_ call: Call) async throws(Problem) -> [String] {
        guard policy != nil, let visibility = visibility(for: call) else { return [] }
        let stored = try await query { (history, cluster) async throws(StorageError) in
            try await history.figures.creators(tenant: call.tenant, of: cluster)
        }
        let known = Set(stored)
        let names = stored + cluster.state.userNames(tenant: call.tenant).filter { !known.contains($0) }
        return try await visibility.hidden(among: Array(names.prefix(limits.policyUsers)))
            + names.dropFirst(limits.policyUsers)
    }

    /// The query over only the tasks that the caller may see.
    func restricting(_ query: FiguresQuery, to call: Call) async throws(Problem) -> FiguresQuery {
        var query = query
        query.scope = call.caller.scope
        query.hiddenCreators = try await hiddenCreators(call)
        return query
    }

    /// - Parameter feature: what the error message names if PostgreSQL is unavailable.
    func query<Value: Sendable>(
        _ feature: String = "analytics", _ read: (StoredHistory, ClusterIdentity) async throws(StorageError) -> Value
    ) async throws(Problem) -> Value {
        guard let history, let identity = ClusterIdentity(cluster.state) else {
            throw Problem(.storeUnavailable, "\(feature) require PostgreSQL, which is not configured on this node")
        }
        do throws(StorageError) {
            return try await read(history, identity)
        } catch {
            logger.debug("PostgreSQL query failed", metadata: ["error": "\(error)"])
            var problem = Problem(error)
            if case .unavailable = error { problem.detail = "\(feature) require PostgreSQL, which is unavailable" }
            throw problem
        }
    }
}
