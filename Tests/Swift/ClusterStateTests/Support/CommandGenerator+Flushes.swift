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

    mutating func conversationFlush(_ state: ClusterState) -> Command.OneOf_Body {
        var batch = CommandsBatched()
        let count = 1 + random.below(5)
        batch.commands = (1...count).map { batchedCommand(state, isLast: $0 == count) }
        return .commandsBatched(batch)
    }

    /// Any command that a batch can carry. Only the last one may be a claim.
    mutating func batchedCommand(_ state: ClusterState, isLast: Bool) -> BatchedCommand {
        while true {
            let body = isLast && random.chance(40) ? anyClaim(state) : leaseCommand(state)
            guard var command = BatchedCommand(body, chain: UInt32(random.below(4))) else { continue }
            if case .jobsClaimed = body, !isLast { continue }
            if case .waitRequested = body { command.waitRequested.receives = random.chance(50) }
            return command
        }
    }

    /// A claim that accepts every kind of job.
    mutating func anyClaim(_ state: ClusterState) -> Command.OneOf_Body {
        var claim = JobsClaimed()
        claim.queues = ["q0", "q1"]
        claim.worker = "w"
        claim.version = "v1"
        claim.timeoutMilliseconds = 3_000
        claim.isProtocolTwo = true
        claim.supportsConversations = true
        claim.supportsDryReplay = true
        claim.leaseSha256 = (0..<2).map { _ in [random.next(), 0, 0, 0].withUnsafeBytes { Data($0) } }
        return .jobsClaimed(claim)
    }

    private mutating func leaseCommand(_ state: ClusterState) -> Command.OneOf_Body {
        if random.chance(15), let replay = state.leasedReplays.randomElement(using: &random) {
            return .reporting(ReplayOutcomeCode.allCases[random.below(4)], by: StepHolder(replay))
        }
        if state.supportsChats, let command = chatLeaseCommand(state, newID: randomID("chat")) { return command }
        let jobs = Array(state.leasedJobs)
        let senders = jobs.filter { !$0.task.spec.isTurn && $0.task.record.lineage.hasConversation }
        let evicted = senders.filter {
            state.conversation(named: $0.task.record.lineage.conversation.name, tenant: "default") == nil
        }
        if random.chance(evicted.isEmpty ? 5 : 50),
            let sender = (evicted.isEmpty ? senders : evicted).randomElement(using: &random)
        {
            var report = SubmitTask.turn(randomID("report"), to: sender.task.record.lineage.conversation.name)
            if random.chance(30) { report.turn.message = payload(40) }
            return .reporting(report, by: StepHolder(sender))
        }
        guard let job = jobs.randomElement(using: &random) else { return workerCommand(state) }
        switch random.below(10) {
        case 0: return .spawning(randomID("job"), .job, by: StepHolder(job), detached: random.chance(50))
        case 1..<4 where job.task.spec.isTurn:
            var command = JobReported()
            command.leaseSha256 = job.record.lease.sha256
            command.report.taskID = job.task.key.id
            command.report.outcomeCode = .completed
            command.conversation.items = [Payload(bytes: "history item".utf8)]
            return .jobReported(command)
        case 1: return streamCommand(for: StepHolder(job))
        case 2, 4: return waitCommand(state, job)
        case 3, 5: return controlCommand(state)
        default: return workerCommand(state)
        }
    }

    private mutating func randomID(_ prefix: String) -> String { "\(prefix)-\(1_000 + random.below(9_000))x" }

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
