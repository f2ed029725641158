import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// One command of a worker, or a batch of them.
    mutating func flushCommand(_ state: ClusterState) -> Command.OneOf_Body {
        guard state.supportsBatches, random.chance(15) else { return workerCommand(state) }
        var batch = CommandsBatched()
        for _ in 0..<random.below(6) {
            let body = workerCommand(state)
            var command = BatchedCommand(body, chain: UInt32(random.below(3))) ?? BatchedCommand()
            if case .waitRequested = body { command.waitRequested.receives = true }
            batch.commands.append(command)
            if case .jobsClaimed = body, random.chance(90) { break }
        }
        return .commandsBatched(batch)
    }

    /// Now and then, any command carries a waiting claim.
    func withHandOff(_ body: Command.OneOf_Body, _ state: ClusterState) -> Command {
        var command = Command(body)
        let index = state.index.rawValue
        guard state.supportsBatches, index.isMultiple(of: 23), let node = state.nodes.first else { return command }
        command.handOff.queues = ["q0"]
        command.handOff.worker = "w"
        command.handOff.timeoutMilliseconds = 3_000
        command.handOff.isProtocolTwo = true
        command.handOff.leaseSha256 = [Data(repeating: UInt8(truncatingIfNeeded: index), count: 32)]
        command.handOff.offer.number = index / 40
        command.handOff.offer.nodeID = node.id.rawValue
        command.handOff.offer.bootID = node.record.bootID
        return command
    }
}
