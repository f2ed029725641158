import Egress
import JSON
import Node

extension ClusterClient {
    /// - Returns: the accepted task.
    func submit(task body: [UInt8], idempotencyKey key: String) async throws(CommandFailure) -> JSONValue {
        try await request(.post, "/api/v1/tasks", json: body, headers: [HTTPHeader("idempotency-key", key)]).body
    }
}
