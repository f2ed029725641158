public import ClusterState
public import Raft
public import RaftServer

/// What the API and the workers need of the cluster. `Cluster` is the one in service; tests bring a single node without disk and
/// peers.
public protocol ClusterService: DutyHost {
    var identity: ServerIdentity { get }
    /// Whether this node has not heard a leader for so long that it may have been replaced.
    var isFenced: Bool { get }
    /// Nil until the node's first moment.
    var status: ClusterStatus? { get }

    /// What people call a member.
    func name(of node: NodeID) -> String
    /// Returns once this node has applied the command. After `noQuorum`, `timedOut` and `stopped` it may still take
    /// effect.
    /// - Parameter act: who asked for it, for the audit chain; left out while the cluster's version keeps none.
    func propose(
        _ body: Command.OneOf_Body, tenant: String, act: Act?, despiteCongestion: Bool
    ) async throws(RequestError) -> Outcome
    /// Returns once the cost is added to its task, or after a few seconds; the booking then goes on, also after a restart.
    /// A cancellation changes nothing, because the call is paid for.
    func bookCost(_ report: UsageReported, tenant: String) async
    /// Returns whether somebody else, the target if one is named, leads.
    func transferLeadership(to target: NodeID?) async -> Bool
    /// What a change of the members waits for, as far as this node knows.
    var membershipObstacle: String? { get }
    /// The members that are known to have another state than the node that answers.
    var dissenters: Set<NodeID> { get }
    func read(_ consistency: ReadConsistency) async throws(RequestError) -> ClusterState
    /// Returns when `isMet` holds of the task, the time has passed, or the calling task is cancelled.
    func waitForTask(
        _ key: TaskKey, milliseconds: UInt64, until isMet: @escaping @Sendable (TaskView?) -> Bool
    ) async -> ClusterState
    /// Sends an ephemeral message to every node that can be reached, this one included.
    func broadcast(_ topic: EphemeralTopic, _ bytes: [UInt8])
    /// Calls the handler with every ephemeral message of the topic, of this node and of others.
    func subscribe(_ topic: EphemeralTopic, _ handler: @escaping @Sendable (NodeID, [UInt8]) -> Void)
}

extension Cluster: ClusterService {}

extension ClusterService {
    public func propose(_ body: Command.OneOf_Body, tenant: String, act: Act?) async throws(RequestError) -> Outcome {
        if let result = await BatchPlace.current?.propose(body, act: act) { return try result.get() }
        return try await propose(body, tenant: tenant, act: act, despiteCongestion: false)
    }
}
