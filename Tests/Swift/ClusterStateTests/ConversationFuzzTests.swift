import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

extension FuzzTests {
    @Test("a conversation's history is that of its committed turns, in their order", arguments: Fuzz.seeds(1...4))
    func conversations(seed: UInt64) throws {
        var run = try ConversationRun(seed: seed)
        for step in 0..<1_500 * Fuzz.factor {
            try run.act(step)
            run.check("AMAS_FUZZ_SEED=\(seed) step \(step)")
        }
        #expect(run.commits > 10, "seed \(seed)")
    }
}

/// Random commands on a few conversations, beside a naive model of their histories.
private struct ConversationRun {
    private(set) var commits = 0
    private var cluster: Cluster
    private var generator: CommandGenerator
    private var random: SeededGenerator
    /// By incarnation.
    private var histories: [UInt64: [String]] = [:]

    init(seed: UInt64) throws {
        var limits = Limits()
        limits.movesPerEntry = 3
        limits.forgottenRowsPerEntry = 2
        limits.inlinePayloadBytes = 8
        limits.deletions = 8
        cluster = try Cluster.withConversations(
            limits: limits, idleSeconds: 300, graceSeconds: seed.isMultiple(of: 2) ? 30 : 0)
        generator = CommandGenerator(seed: seed)
        random = SeededGenerator(seed: seed &+ 1)
    }

    mutating func act(_ step: Int) throws {
        let state = cluster.state
        let name = ConversationName.chat("k\(random.below(3))")
        let job = Array(state.leasedJobs).randomElement(using: &random)
        let id = state.taskKeys.randomElement(using: &random)?.id ?? "none"
        switch random.below(100) {
        case 0..<16:
            let policy = IfBusyCode(rawValue: random.below(4)) ?? .queue
            let deadline: UInt64 = random.chance(20) ? 5_000 : 0
            let cancels = deadline > 0 && random.chance(50)
            try cluster.sendTurn("t\(step)", to: name) { command in
                command.turn.ifBusyCode = policy
                command.spec.deadlineMilliseconds = deadline
                command.spec.cancelsAtDeadline = cancels
            }
        case 16..<36: _ = try cluster.claimTurn()
        case 36..<58: if let job { try work(on: job, step) }
        case 58..<66: try cluster.request(generator.waitCommand(state, job))
        case 66..<70: try cluster.request(generator.controlCommand(state))
        case 70..<74: try cluster.cancel(id)
        case 74..<84: try cluster.resume(id)
        case 84..<86: try cluster.execute(id)
        case 86..<89: try cluster.request(.taskDeleted(.with { $0.taskID = id }))
        case 89..<91: try cluster.deleteConversation(name)
        case 91..<93: try restore()
        case 93..<96:
            guard let running = state.taskKeys.first(where: { state.task($0)?.assignment != nil }) else { return }
            try cluster.finish(running.id, .failed)
        default:
            try cluster.persistAll()
            cluster.pass(milliseconds: random.chance(20) ? 600_000 : 10_000)
            try cluster.fireAllTimers()
        }
    }

    private mutating func work(on job: JobView, _ step: Int) throws {
        var holder = StepHolder()
        holder.taskID = job.task.key.id
        holder.leaseSha256 = job.record.lease.sha256
        switch random.below(10) {
        case 0..<3: try cluster.save("c\(step)", "value of \(step)", by: holder)
        case 3: try cluster.fail(holder)
        case 4: try cluster.report(holder, .failed)
        case 5: try cluster.expire(holder)
        default:
            let items = (0..<random.below(5)).map { "item \($0) of \(step)" }
            let replacing = random.chance(20)
            let before = cluster.state.turn(of: job.task.key)
            let applied = try cluster.commitTurn(holder, items: items, replacing: replacing)
            #expect((applied.rejection == nil) == (before != nil))
            guard let (conversation, turn) = before else { return }
            #expect(turn.number > conversation.lastCommittedTurn)
            #expect(try cluster.status(holder.taskID) == .completed)
            if replacing { histories[conversation.incarnation] = [] }
            histories[conversation.incarnation, default: []] += items
            commits += 1
        }
    }

    private mutating func restore() throws {
        var writer = SnapshotWriter(cluster.state)
        var reader = SnapshotReader(limits: cluster.state.limits)
        while let chunk = writer.next() { try reader.append(chunk) }
        let restored = try reader.finish()
        #expect(restored.canonicalDigest() == cluster.state.canonicalDigest())
        cluster.state = restored
    }

    func check(_ context: String) {
        let state = cluster.state
        Invariants.check(state, context)
        for conversation in state.conversations(tenant: "default", from: nil, limit: .max, where: { _ in true }) {
            let expected = histories[conversation.incarnation, default: []].map { Payload(bytes: $0.utf8).sha256 }
            let stored = (0..<conversation.historyLength).compactMap {
                state.historyItem(at: $0, of: conversation)?.sha256
            }
            #expect(stored == expected, "\(context)")
            if let last = expected.last { #expect(conversation.state.sha256 == last, "\(context)") }
        }
    }
}
