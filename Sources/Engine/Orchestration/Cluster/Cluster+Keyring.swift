import ClusterState
import Raft
import RaftServer
import Synchronization

// A node that lacks a key in use leaves leadership and new tasks to a member that has more of those keys. If there is
// none, it carries on, so that an operator can still replace or delete what a lost key has sealed.
extension Cluster {
    /// What `KeyringMonitor` has last found.
    var keyringCoverage: KeyringCoverage { keyrings.withLock { $0 } }

    /// The members that have more of the keys in use than this node, and are neither draining nor short of disk.
    func membersWithMoreKeys(in state: ClusterState) -> [NodeView] {
        let coverage = keyringCoverage
        guard coverage.missingKeys(of: identity.node)?.isEmpty == false else { return [] }
        return state.nodes.filter { node in
            (node.status == .available || node.isQuarantined) && coverage.hasMoreKeys(node.id, than: identity.node)
        }
    }

    /// Whether a member with more keys can run the tasks that this node would get.
    func shouldLeaveTasksToKeyHolders(in state: ClusterState) -> Bool {
        membersWithMoreKeys(in: state).contains { $0.status == .available && $0.record.slots > 0 }
    }
}

extension NodeView {
    /// Whether the node takes no new tasks because it lacks a key.
    fileprivate var isQuarantined: Bool {
        status == .suspended && record.suspensionReason == UInt32(SuspensionReasonCode.quarantine.rawValue)
    }
}
