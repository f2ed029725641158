public import Access
public import ClusterState
public import Orchestration
import Raft
public import RaftServer

/// The cluster as the room Access needs it.
public struct ClusterAccessLog: AccessLog {
    private let cluster: any ClusterService

    public init(_ cluster: any ClusterService) {
        self.cluster = cluster
    }

    public var state: ClusterState { cluster.state }
    public var hasRecovered: Bool { cluster.hasRecovered }
    public func catchUp() async { _ = try? await cluster.read(.strong) }

    public func propose(
        _ body: Command.OneOf_Body, tenant: String, act: Act?
    ) async throws(RequestError) -> Outcome {
        try await cluster.propose(body, tenant: tenant, act: act)
    }
}
