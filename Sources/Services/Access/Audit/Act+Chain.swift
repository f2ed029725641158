import ClusterState
import Raft

/// Acts by which the audit chain vouches for itself.
extension Act {
    static let checkpointAction = "audit.checkpoint"
    static let signingKeyAction = "signing_key.publish"

    /// A node has signed how far the chain has come.
    static func checkpoint(_ signed: String, by node: NodeID) -> Act {
        Act(checkpointAction, by: node, details: signed)
    }

    /// For the command that publishes a node's key: with it in the chain, whoever has the chain can check its
    /// checkpoints.
    static func publication(of key: String, id: String, by node: NodeID) -> Act {
        var act = Act(signingKeyAction, by: node, details: key)
        act.resource = "signing_key/\(id)"
        return act
    }

    private init(_ action: String, by node: NodeID, details: String) {
        self.init()
        // No user can be called so.
        actor = "(node \(node))"
        self.action = action
        self.details = details
        resultCode = .done
    }
}
