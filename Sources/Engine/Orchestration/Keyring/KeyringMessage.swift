import AgentRuntime
import Raft

/// A query for the members' key IDs, or one member's report. It travels as JSON, so a release may only add optional
/// members.
struct KeyringMessage: Codable {
    /// The poll number of a query or a report that belongs to no `KeyringPoll`.
    static let noPoll: UInt32 = 0
    /// Ephemeral messages can be lost, so a query is repeated.
    static let repeatInterval = Duration.milliseconds(250)
    /// How long a node waits for the reports.
    static let timeout = Duration.seconds(2)

    var poll = noPoll
    /// Nil in a query.
    var report: NodeKeyring.Report?

    static func subscribe(on cluster: any ClusterService, _ handler: @escaping @Sendable (NodeID, Self) -> Void) {
        cluster.subscribe(.keyring) { node, bytes in
            if let message = try? AgentJSON.decode(Self.self, from: bytes) { handler(node, message) }
        }
    }

    func broadcast(on cluster: any ClusterService) {
        if let bytes = try? AgentJSON.encode(self) { cluster.broadcast(.keyring, bytes) }
    }
}
