public import Raft
import WriteAheadLog

extension QuorumRecovery {
    /// For when no member is left: makes a new folder whose node is the only voter, and whose log begins behind a snapshot of the
    /// machine. Durable on return. Blocks.
    ///
    /// The folder is made as one that joins, and the snapshot comes last: cut short, it founds no empty cluster.
    /// - Parameters:
    ///   - last: where the state stands that was kept.
    ///   - refound: gives the machine that state with one more entry, of this term, which makes this folder's node its member.
    /// - Throws: `ServerStartError` if the folder is a node's already, which changes nothing, or cannot be written.
    public static func restore(
        _ configuration: RaftServerConfiguration, machine: some ReplicatedStateMachine, after last: LogPosition,
        refound: (Term, Incarnation) -> Void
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
            _ = try recovery.store.save(descriptor, image: machine.image(), mark: recovery.payloads.mark())
        } catch {
            throw .snapshot("\(error); empty \(configuration.folder) before you retry")
        }
    }
}
