import ClusterState
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization

/// The members that have put a data folder aside which they could not trust any more, and come with a new one
/// (`design/state.md` 9 and 27). Whoever refuses them remembers it; the one that leads lets them back in.
final class ReturningMembers: Sendable {
    struct Folders: Equatable {
        var former: Incarnation
        var new: Incarnation
    }

    private let known = Mutex<[NodeID: Folders]>([:])

    var all: [(node: NodeID, folders: Folders)] {
        known.withLock { $0.sorted { $0.key < $1.key } }.map { ($0.key, $0.value) }
    }

    /// The verdict on a peer that the cluster knows with the folder `recorded`.
    func judge(_ peer: Hello, recorded: Incarnation?) -> PeerTransport.Verdict {
        guard let recorded, peer.replaces == recorded else { return .otherIncarnation(recorded) }
        known.withLock { $0[peer.node] = Folders(former: recorded, new: peer.incarnation) }
        return .returning
    }

    func forget(_ node: NodeID) { known.withLock { $0[node] = nil } }
}

extension Cluster {
    /// Does for a member what `amas cluster replace ID --incarnation` does: it has said itself that its folder is no good.
    func takeBackMembers(_ state: ClusterState) {
        for (node, folders) in returning.all {
            guard let record = state.member(node)?.record, record.incarnation == folders.former.rawValue else {
                returning.forget(node)
                continue
            }
            // While it works with the folder, somebody else has a copy of that.
            let works = state.node(node).map { $0.status != .left } ?? false
            guard !works, record.nextIncarnation != folders.new.rawValue else { continue }
            repeatUntilSeen(
                .takeBack(node),
                .memberReincarnated(
                    .with {
                        $0.nodeID = node.rawValue
                        $0.oldIncarnation = folders.former.rawValue
                        $0.newIncarnation = folders.new.rawValue
                    }))
        }
    }
}
