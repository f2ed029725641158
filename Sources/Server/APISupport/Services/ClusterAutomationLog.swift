import Access
public import Automation
public import ClusterState
public import Orchestration
public import RaftServer

/// The cluster, as automation uses it.
public struct ClusterAutomationLog: AutomationLog {
    private let cluster: any ClusterService

    public init(_ cluster: any ClusterService) { self.cluster = cluster }

    public var state: ClusterState { cluster.state }

    public func newest() async throws(RequestError) -> ClusterState { try await cluster.read(.strong) }

    public func propose(_ body: Command.OneOf_Body, act: Act?) async throws(RequestError) -> Outcome {
        try await cluster.propose(body, tenant: Cluster.defaultTenant, act: act?.redacted)
    }
}
