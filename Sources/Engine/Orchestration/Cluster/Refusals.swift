import Raft
import RaftServer
import Synchronization

/// The members that keep this node out for good: they know it with another data folder, or have removed it
/// (`design/state.md` 25).
///
/// One alone may be behind and not know what has been decided since. Once no quorum is left without them, this node can never be
/// a member with the folder that it has. One is enough where it speaks for a later generation: then an operator has decided that
/// the cluster goes on without the quorum that this node may still be part of.
final class Refusals: Sendable {
    private let refusing = Mutex<[NodeID: HandshakeRefusal.Reason]>([:])
    /// The members that have seen a later run of this node. They forget that when they restart, so it excludes no node.
    private let knowingLaterRun = Mutex<Set<NodeID>>([])

    func linkChanged(_ node: NodeID, _ change: LinkEvent) {
        switch change {
        case .up:
            refusing.withLock { $0[node] = nil }
            knowingLaterRun.withLock { _ = $0.remove(node) }
        case .down(.handshake(.refusedByPeer(let refusal))):
            if refusal.reason == .olderBoot { knowingLaterRun.withLock { _ = $0.insert(node) } }
            guard [.otherIncarnation, .removed, .formerGeneration].contains(refusal.reason) else { return }
            refusing.withLock { $0[node] = refusal.reason }
        case .down: break
        }
    }

    /// Why the node has no contact with a leader; nil if no member has refused it.
    func reasonForSilence(of node: NodeID) -> String? {
        guard refusing.withLock({ $0.isEmpty }) else { return reason(for: node) }
        guard knowingLaterRun.withLock({ !$0.isEmpty }) else { return nil }
        return """
            the cluster has seen a later run of member \(node), so this data directory is an older copy, as after \
            restoring a volume snapshot, and may lack votes and acknowledged entries; stop the node, delete the \
            directory, and run `amas init` and `amas cluster replace \(node)`
            """
    }

    /// - Parameter told: this node and those that it was told of: while it has learned of no members it counts them, and whoever
    ///   refuses it.
    func exclude(from membership: Membership, told: [NodeID]) -> Bool {
        let refusing = refusing.withLock { $0 }
        let members = membership.voters.isEmpty ? Membership(voters: told + refusing.keys) : membership
        return refusing.values.contains(.formerGeneration)
            || !refusing.isEmpty && !members.isQuorum { refusing[$0] == nil }
    }

    func reason(for node: NodeID) -> String {
        let reasons = refusing.withLock { $0.values }
        if reasons.contains(.formerGeneration) { return Self.formerGeneration(node) }
        return reasons.contains(.removed) ? Self.removed(node) : Self.otherFolder(node)
    }

    static func formerGeneration(_ node: NodeID) -> String {
        """
        member \(node) was dropped from the cluster by `amas recover-quorum` on another node: to rejoin, add it again \
        with an empty data directory
        """
    }

    static func removed(_ node: NodeID) -> String {
        "member \(node) was removed from the cluster: to rejoin, add it again with an empty data directory"
    }

    static func otherFolder(_ node: NodeID) -> String {
        """
        the cluster has a different data directory on record for member \(node): a member that lost its data directory \
        also lost its votes and acknowledged entries; to rejoin, run `amas cluster replace \(node)`
        """
    }
}
