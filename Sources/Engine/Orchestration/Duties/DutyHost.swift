public import ClusterState
public import Raft
import RaftServer

/// What a ``LeaderDuty`` needs of the cluster.
public protocol DutyHost: Sendable {
    /// The state after the last batch applied here.
    var state: ClusterState { get }
    /// Whether the state includes everything that was committed before this process started.
    var hasRecovered: Bool { get }
    /// The highest index at which a quorum is known to have the same state.
    var confirmedIndex: LogIndex { get }
    /// This node's Raft role and term. It is never older than the last element of `standings`.
    var standing: Standing { get }
    /// This node's standing, then every change of it.
    var standings: AsyncStream<Standing> { get }
    /// Nil if a leader may perform its duties now; otherwise the time after which to look again.
    var dutyDelay: Duration? { get }

    /// Calls the handler with every batch once `state` includes it. The handler runs on the apply thread and must not
    /// block.
    func observe(_ handler: @escaping @Sendable (AppliedBatch) -> Void) -> ObserverToken
    func remove(_ token: ObserverToken)
}

/// One term in which this node leads.
public struct Leadership: Equatable, Sendable {
    public let term: Term
}

extension DutyHost {
    public var dutyDelay: Duration? { nil }

    /// Nil unless this node is the Raft leader and has recovered its state. A deposed leader may not know of its
    /// successor yet, so what a leader writes must still be conditional or idempotent.
    public var leadership: Leadership? {
        let standing = standing
        return standing.role == .leader && hasRecovered ? Leadership(term: standing.term) : nil
    }

    public var leads: Bool { leadership != nil }
}

extension Cluster: DutyHost {
    public var standing: Standing {
        // The server reports a change before it publishes the status, so a duty that just woke cannot use the status.
        let standing = watch.standing
        return halted == nil ? standing : Standing(role: .follower, term: standing.term, leader: nil)
    }
}
