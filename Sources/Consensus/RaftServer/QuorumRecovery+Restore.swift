public import Raft
public import WriteAheadLog

extension QuorumRecovery {
    /// For when no member is left: makes a new folder whose node is the only voter, and whose log begins behind a snapshot of the
    /// machine. Durable on return. Blocks.
    ///
    /// The folder is made as one that joins, and the snapshot comes last: cut short, it founds no empty cluster.
    /// - Parameters:
    ///   - last: where the state stands that was kept.
    ///   - nextPayloads: returns some of the state's payloads, in the order of their IDs, and nil after the last.
    ///   - refound: gives the machine that state with one more entry, of this term, which makes this folder's node its member.
    /// - Throws: `ServerStartError` if the folder is a node's already, which changes nothing, or cannot be written.
    public static func restore(
        _ configuration: RaftServerConfiguration, machine: some ReplicatedStateMachine, after last: LogPosition,
        nextPayloads: () throws -> [(id: PayloadID, bytes: [UInt8])]?, refound: (Term, Incarnation) -> Void
    ) throws(ServerStartError) {
        var configuration = configuration
        configuration.bootstrap = .empty
        try configuration.makeNewFolder()
        let recovery = try ServerRecovery.run(configuration, machine: machine)
        defer { recovery.payloads.close() }
        let position = LogPosition(index: last.index.next, term: Term(last.term.rawValue + termsAhead))
        refound(position.term, recovery.identity.incarnation)
        let descriptor = SnapshotDescriptor(position: position, membership: Membership(voters: [configuration.node]))
        do {
            // The payloads can be larger than memory, so they are written a segment at a time.
            var unsaved: [NeededPayload] = []
            while let payloads = try nextPayloads() {
                for (id, bytes) in payloads {
                    if recovery.payloads.residentBytes + bytes.count > configuration.payloads.segmentBytes {
                        _ = try recovery.payloads.save(unsaved, takenAt: recovery.payloads.mark())
                        unsaved = []
                    }
                    recovery.payloads.put(id, bytes)
                    unsaved.append(NeededPayload(id: id, length: bytes.count))
                }
            }
            _ = try recovery.store.save(descriptor, image: machine.image(), mark: recovery.payloads.mark())
        } catch {
            throw .snapshot("\(error); empty \(configuration.folder) before you retry")
        }
    }
}
