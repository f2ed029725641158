public import ClusterState
import Logging
public import Raft
import RaftServer
import Synchronization

// Whether the members have the same state (`design/state.md` 9).
extension Cluster {
    /// The state's hash at an index at which other nodes tell theirs as well, or, in a young log, at the last one.
    public var comparableHash: (index: LogIndex, hash: StateHash)? {
        let state = machine.state
        let round = HashExchange.round(before: state.index)
        if let hash = machine.hash(at: round) { return (round, hash) }
        return state.index == .zero ? nil : (state.index, state.hash)
    }

    func reportHash() {
        let state = machine.state
        guard state.index > .zero, let membership = server.status?.membership else { return }
        let (recipients, disputed, isAgreed) = hashes.withLock { hashes in
            hashes.forgetAll(but: membership.members)
            let recipients = hashes.recipients(among: membership)
            return (recipients, hashes.disputed, hashes.isAgreed(through: state.index, by: recipients))
        }
        guard hashPace.withLock({ $0.isDue(at: state.index, isAgreed: isAgreed) }) else { return }
        let round = HashExchange.round(before: state.index)
        var comparable: [(EphemeralTopic, LogIndex)] = [
            (.stateHash, round), (.stateHash, state.index), (.confirmedHash, confirmedIndex),
        ]
        if let disputed { comparable.append((.stateHash, disputed)) }
        for (topic, index) in comparable {
            guard let hash = machine.hash(at: index) else { continue }
            let report = HashExchange.Report(machineVersion: state.machineVersion, index: index, hash: hash)
            let frame = EphemeralBus.frame(topic, report.encoded())
            for recipient in recipients { server.sendEphemeral(frame, to: recipient) }
        }
    }

    /// States of different machine versions at one index differ in that already.
    func receiveHashReport(_ bytes: [UInt8], from node: NodeID, isConfirmed: Bool) {
        // Who is no member may be of a cluster that was given up, and right in that one.
        guard let report = HashExchange.Report(decoding: bytes), let status = server.status,
            status.membership.members.contains(node)
        else { return }
        let (verdict, isNew) = hashes.withLock { hashes in
            if isConfirmed { return (hashes.receiveConfirmed(report, own: { machine.hash(at: $0) }), false) }
            let before = hashes.dissenters
            let verdict = hashes.receive(
                report, from: node, own: { machine.hash(at: $0) }, voters: status.membership)
            return (verdict, hashes.dissenters.subtracting(before).contains(node))
        }
        if isNew {
            logger.critical(
                "state hash mismatch with another member",
                metadata: ["member": "\(node)", "index": .stringConvertible(report.index.rawValue)])
        }
        switch verdict {
        case .agreed: break
        case .contradicted(let index):
            server.halt(
                StateMachineHalt(
                    reason: "state hash mismatch: this node differs from a quorum at index \(index)", isOfFolder: true))
        case .undecidable(let index):
            server.halt(
                StateMachineHalt(
                    reason: "state hash mismatch at index \(index): the members differ and no majority agrees"))
        }
    }

    /// The members that are known to have another state than this node.
    public var dissenters: Set<NodeID> { hashes.withLock { $0.dissenters } }
}
