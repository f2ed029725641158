import Egress
import JSON
import Node

extension ClusterClient {
    /// - Returns: the accepted task.
    func submit(
        task body: [UInt8], idempotencyKey key: String, headers: [HTTPHeader] = []
    ) async throws(CommandFailure) -> JSONValue {
        let all = headers + [HTTPHeader("idempotency-key", key)]
        return try await request(.post, "/api/v1/tasks", json: body, headers: all).body
    }
}
