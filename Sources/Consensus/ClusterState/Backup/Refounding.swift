public import Raft
import SwiftProtobuf

/// The first entry after a restored backup (`design/state.md` 4): a new generation with one member. Whatever the former members
/// ran is offered again, and no task is blamed for their end.
///
/// It is no command, so that no running cluster can be told it: whoever joins gets its effect in a snapshot.
public struct Refounding: Sendable {
    private let node: NodeID
    private let name: String
    private let peerAddress: String
    private let generation: UInt16
    private let wallTimeMicroseconds: UInt64
    /// These tasks stay finished instead of running again.
    public var laterOutcomes: [LaterOutcome] = []

    /// - Parameters:
    ///   - generation: above the backup's, and above any that has written to the database.
    ///   - wallTimeMicroseconds: of the restore, since 1970, for the audit chain.
    public init(node: NodeID, name: String, peerAddress: String, generation: UInt16, wallTimeMicroseconds: UInt64) {
        self.node = node
        self.name = name
        self.peerAddress = peerAddress
        self.generation = generation
        self.wallTimeMicroseconds = wallTimeMicroseconds
    }

    /// - Parameters:
    ///   - folder: the new one of the node.
    ///   - tenant: under which the audit chain tells of it.
    public func apply(to state: inout ClusterState, term: Term, folder: Incarnation, tenant: String) {
        precondition(state.isCreated && generation > state.generation, "a cluster goes on in a later generation")
        precondition(term >= state.term, "terms do not fall along a log")
        let backup = state.revision
        state.begin(index: state.index.next, term: term, envelope: nil)
        state.changeCluster { $0.generation = UInt32(generation) }
        state.pauseAutomation()
        state.adopt(laterOutcomes)
        for former in state.nodes { state.forgetNode(former.id) }
        for (key, _) in state.tables.members.rows { state.tables.members.remove(key, &state.entry.changes) }
        state.tables.members.put(record(folder), at: NumberKey(node.rawValue), &state.entry.changes)
        if state.machineVersion >= ClusterState.accessSince {
            (state.entry.tenant, state.entry.wallTime) = (tenant, wallTimeMicroseconds)
            let act = Act.with {
                $0.actor = name
                $0.action = "backup.restore"
                $0.resource = "backup/\(backup)"
            }
            state.audit(act, .done(count: 1))
        }
        _ = state.seal(envelope: nil, outcome: .done(count: 1))
    }

    private func record(_ folder: Incarnation) -> MemberRecord {
        .with {
            $0.wantedCode = .voter
            $0.roleCode = .voter
            $0.name = name
            $0.peerAddress = peerAddress
            $0.incarnation = folder.rawValue
        }
    }
}
