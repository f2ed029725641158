public import AnalysisKit

/// Keeps what a step has computed, so that its next run, on any node, continues from there.
public protocol CheckpointLog: Sendable {
    /// Nil if no run of the step has saved the name.
    func read(_ name: String) async throws(AgentError) -> [UInt8]?

    /// Returns once a quorum has the value, together with the cost of the model calls since the last one.
    /// - Throws: `unavailable` if the cluster refuses the value; `cancelled` if the step is no longer this node's.
    func save(_ name: String, _ value: [UInt8]) async throws(AgentError)

    /// Returns if a user has approved exactly these details under this name.
    /// - Throws: `needsApproval`, after it has requested that approval.
    func requireApproval(_ name: String, subject: String, details: [UInt8]) async throws(AgentError)
}

extension CheckpointLog {
    func read<Value: Decodable>(_ name: String, as type: Value.Type) async throws(AgentError) -> Value? {
        guard let bytes = try await read(name) else { return nil }
        guard let value = try? AgentJSON.decode(type, from: bytes) else {
            throw .unavailable(reason: "checkpoint \(name) cannot be decoded", mayPass: false)
        }
        return value
    }

    func save(_ name: String, encoding value: some Encodable) async throws(AgentError) {
        guard let bytes = try? AgentJSON.encode(value) else {
            throw .unavailable(reason: "checkpoint \(name) cannot be encoded", mayPass: false)
        }
        try await save(name, bytes)
    }
}
