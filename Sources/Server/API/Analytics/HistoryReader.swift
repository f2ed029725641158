import APICore
import Logging
import Orchestration
import Storage

/// Runs the queries that only PostgreSQL can serve.
struct HistoryReader: RequestHandler {
    let context: APIContext
    /// Nil: the node has no PostgreSQL.
    let history: StoredHistory?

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
