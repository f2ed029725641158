package import APICore
import Access
import ClusterState
import Logging
import Orchestration
package import Storage
import Telemetry

/// Runs the queries that only PostgreSQL can serve.
package struct HistoryReader: RequestHandler {
    package let context: APIContext
    /// Nil: the node has no PostgreSQL.
    package let history: StoredHistory?

    package init(context: APIContext, history: StoredHistory?) {
        self.context = context
        self.history = history
    }

    /// Sums cannot be filtered afterwards, so the policy is queried first about everyone who has a task or may create
    /// one meanwhile. Creators beyond the limit are hidden.
    package func hiddenCreators(_ call: Call) async throws(Problem) -> [String] {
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
    package func restricting(_ query: FiguresQuery, to call: Call) async throws(Problem) -> FiguresQuery {
        var query = query
        query.scope = call.caller.scope
        query.hiddenCreators = try await hiddenCreators(call)
        return query
    }

    /// - Parameter feature: what the error message names if PostgreSQL is unavailable.
    package func query<Value: Sendable>(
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

extension HistoryReader {
    /// What an agent's last runs come to. Nil while PostgreSQL cannot be asked, which keeps nobody from reading the
    /// agent.
    package func figures(ofAgent id: String, _ call: Call) async -> RunFigures? {
        let now = clock()
        var query = FiguresQuery(tenant: call.caller.tenant, from: now.daysBefore(limits.figuresDays), to: now)
        query.agent = id
        guard let asked = try? await restricting(query, to: call) else { return nil }
        let newest = limits.figuresRuns
        let agents = try? await self.query { (history, cluster) async throws(StorageError) in
            try await history.figures.agents(asked, newest: newest, of: cluster)
        }
        return agents.map { $0.first?.series.totals ?? RunFigures() }
    }
}
