public import ClusterState
import Raft
public import RaftServer
import SwiftProtobuf
import WriteAheadLog

extension QuorumRecovery {
    /// What the node has. Blocks.
    public static func inspect(
        _ configuration: RaftServerConfiguration
    ) throws(ServerStartError) -> (report: QuorumRecovery, state: ClusterState) {
        let machine = ClusterMachine(observers: Observers())
        let report = try inspect(configuration, machine: machine)
        return (report, machine.state)
    }

    /// Makes a new data folder of a backup. Durable on return. Blocks.
    /// - Parameter nextPayloads: returns some of the payloads that the state names, and nil after the last.
    public static func restore(
        _ configuration: RaftServerConfiguration, from backup: ClusterState, by refounding: Refounding,
        nextPayloads: () throws -> [BroughtPayload]?
    ) throws(ServerStartError) {
        let machine = ClusterMachine(observers: Observers(), initial: backup)
        try restore(
            configuration, machine: machine, after: LogPosition(index: backup.index, term: backup.term),
            nextPayloads: { try nextPayloads()?.map { (NodePayloads.id($0.digest), $0.bytes) } },
            refound: { machine.refound(refounding, term: $0, folder: $1) })
    }

    /// Makes the node the only member of a new generation of the cluster: what clients saw of the old one is not mistaken for
    /// later than what they see now, and the former members are refused (`design/state.md` 4). Blocks.
    public static func run(
        _ configuration: RaftServerConfiguration, laterOutcomes: [LaterOutcome] = []
    ) throws(ServerStartError) -> QuorumRecovery {
        try run(configuration, machine: ClusterMachine(observers: Observers())) { machine in
            let state = machine.state
            guard state.clusterID != nil else { return [] }
            var bodies: [Command.OneOf_Body] = GenerationRaised.commands(
                generation: state.generation + 1, adopting: laterOutcomes
            ).map { .generationRaised($0) }
            let others = state.members.map(\.id).filter { $0 != configuration.node }
            if !others.isEmpty {
                bodies.append(.membersRemoved(.with { $0.nodeIds = others.map(\.rawValue) }))
            }
            return bodies.map { body in
                guard
                    let envelope = try? Envelope(
                        command: Command(body), session: nil, sequence: 0, floor: 0, tenant: "")
                else { preconditionFailure("a command with a limited number of outcomes fits") }
                return envelope.encoded()
            }
        }
    }
}
