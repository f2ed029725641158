import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

extension FuzzTests {
    @Test(
        "a conversation's history is that of its committed turns, unless a loss was accepted",
        arguments: Fuzz.seeds(1...6))
    func conversations(seed: UInt64) throws {
        var run = try ConversationRun(seed: seed)
        for step in 0..<1_500 * Fuzz.factor {
            try run.act(step)
            run.check("AMAS_FUZZ_SEED=\(seed) step \(step)")
        }
        #expect(run.commits > 10, "seed \(seed)")
        try run.finish()
    }
}

/// Random commands on a few conversations, beside a naive model of their histories.
private struct ConversationRun {
    private(set) var commits = 0
    private var cluster: Cluster
    private var generator: CommandGenerator
    private var random: SeededGenerator
    private let usesArchive: Bool
    private var archive = MockArchive()
    private var replica = MockArchive()
    private var backup: Cluster?
    /// A command of the leader that is still on its way to the log.
    private var delayed: Command.OneOf_Body?
    private var hasHadFault = false
    private var models: [ConversationName: Model] = [:]

    private struct Model {
        var incarnation = UInt64.max
        /// The digests of the items; nil from the acceptance of a loss until they are read again.
        var history: [Data]? = []
        var state = Data()
    }

    init(seed: UInt64) throws {
        var limits = Limits()
        limits.movesPerEntry = 3
        limits.forgottenRowsPerEntry = 2
        limits.inlinePayloadBytes = 8
        limits.deletions = 8
        limits.evictionBuckets = 2
        var settings = Settings()
        settings.retainedLimitBytes = seed.isMultiple(of: 3) ? 0 : 1
        settings.tombstoneLimit = seed.isMultiple(of: 2) ? 0 : 1
        usesArchive = !seed.isMultiple(of: 6)
        cluster = try Cluster.withConversations(
            settings: settings, limits: limits, idleSeconds: seed.isMultiple(of: 3) ? 300 : 2_000,
            graceSeconds: seed.isMultiple(of: 2) ? 30 : 0,
            version: seed.isMultiple(of: 4) ? ClusterState.conversationsSince : ClusterState.supportedMachineVersion)
        generator = CommandGenerator(seed: seed)
        random = SeededGenerator(seed: seed &+ 1)
    }

    mutating func act(_ step: Int) throws {
        if usesArchive, random.chance(40) { try actOnArchive() }
        forgetEnded()
        defer { forgetEnded() }
        let state = cluster.state
        let name = ConversationName.chat("k\(random.below(3))")
        let job = Array(state.leasedJobs).randomElement(using: &random)
        let id = state.taskKeys.randomElement(using: &random)?.id ?? "none"
        switch random.below(100) {
        case 0: try cluster.request(.documentsChanged(.with { $0.tasks = [.turn("rule\(step)", to: name)] }))
        case 1..<10:
            let messageKey = UInt64(random.below(30))
            let policy = IfBusyCode(rawValue: random.below(4)) ?? .queue
            let deadline: UInt64 = random.chance(20) ? 5_000 : 0
            let cancels = deadline > 0 && random.chance(50)
            try cluster.sendTurn("t\(step)", to: name) { command in
                command.turn.ifBusyCode = policy
                command.turn.messageKey = messageKey
                command.spec.deadlineMilliseconds = deadline
                command.spec.cancelsAtDeadline = cancels
            }
        case 10..<36: _ = try cluster.claimTurn()
        case 36..<58: if let job { try work(on: job, step) }
        case 58..<66: try cluster.request(generator.waitCommand(state, job))
        case 66..<70: try cluster.request(generator.controlCommand(state))
        case 70..<74: try cluster.cancel(id)
        case 74..<84: try cluster.resume(id)
        case 84..<86: try cluster.execute(id)
        case 86..<89: try cluster.request(.taskDeleted(.with { $0.taskID = id }))
        case 89: try cluster.deleteConversation(name)
        case 90..<93: try restore()
        case 93..<96:
            guard let running = state.taskKeys.first(where: { state.task($0)?.assignment != nil }) else { return }
            try cluster.finish(running.id, .failed)
        default:
            try cluster.persistAll()
            cluster.pass(milliseconds: random.chance(20) ? 600_000 : 10_000)
            try cluster.fireAllTimers()
        }
    }

    /// All jobs report to their conversations in one flush.
    private mutating func reportTogether(_ step: Int) throws {
        var reports = cluster.state.leasedJobs.filter { !$0.task.spec.isTurn }.enumerated().compactMap { place, job in
            let report = SubmitTask.turn("report\(step)-\(place)", to: job.task.record.lineage.conversation.name)
            return BatchedCommand(.reporting(report, by: StepHolder(job)), chain: UInt32(place))
        }
        reports.removeSubrange(cluster.state.batchLength(of: reports)...)
        try cluster.request(.commandsBatched(.with { $0.commands = reports }))
    }

    private mutating func work(on job: JobView, _ step: Int) throws {
        var holder = StepHolder()
        holder.taskID = job.task.key.id
        holder.leaseSha256 = job.record.lease.sha256
        switch random.below(10) {
        case 0 where job.task.spec.isTurn:
            var spec = TaskSpec.simple
            spec.steps[0].queue = "q0"
            try cluster.request(.spawning("job\(step)", spec, by: holder, detached: true))
        case 0 where cluster.state.leasedJobs.count(where: { !$0.task.spec.isTurn }) > 1: try reportTogether(step)
        case 0..<2 where !job.task.spec.isTurn:
            let name = job.task.record.lineage.conversation.name
            try cluster.request(.reporting(.turn("report\(step)", to: name), by: holder))
        case 0..<3: try cluster.save("c\(step)", "value of \(step)", by: holder)
        case 3: try cluster.fail(holder)
        case 4: try cluster.report(holder, .failed)
        case 5: try cluster.expire(holder)
        default:
            let items = (0..<random.below(5)).map { "item \($0) of \(step)" }
            let replacing = random.chance(20)
            let before = cluster.state.turn(of: job.task.key)
            let read = before.flatMap { archive.history(of: $0.conversation, in: cluster.state) }
            let isLoaded = before.map { !cluster.state.awaitsLoad($0.conversation) } ?? false
            let applied = try cluster.commitTurn(holder, items: items, replacing: replacing)
            #expect((applied.rejection == nil) == isLoaded)
            guard isLoaded, let (conversation, turn) = before else { return }
            #expect(turn.number > conversation.lastCommittedTurn)
            #expect(try cluster.status(holder.taskID) == .completed)
            let added = items.map { Payload(bytes: $0.utf8).sha256 }
            let kept: [Data]? = replacing ? [] : models[conversation.name]?.history ?? read
            models[conversation.name] = Model(
                incarnation: conversation.incarnation, history: kept.map { $0 + added },
                state: added.last ?? conversation.state.sha256)
            commits += 1
        }
    }

    private mutating func forgetEnded() {
        let state = cluster.state
        models = models.filter {
            !state.isDeleted(incarnation: $1.incarnation, of: ConversationDigest($0, tenant: "default"))
        }
    }

    private mutating func actOnArchive() throws {
        let state = cluster.state
        let name = ConversationName.chat("k\(random.below(3))")
        switch random.below(100) {
        case 0..<35:
            // Like the leader, it fences a report that is late.
            if case .conversationsStored? = delayed { try cluster.propose(archive.opening(state)) }
            try propose(archive.write(cluster.state))
        case 35..<65:
            guard let waiting = Array(state.conversationsToLoad).randomElement(using: &random),
                let command = archive.load(waiting, in: state, rows: random.below(4))
            else { return }
            try propose(.conversationLoaded(command))
        case 65..<75: if let command = delayed.take() { try cluster.propose(command) }
        case 75..<80: try cluster.request(.conversationRequested(.with { $0.name = name }))
        case 80..<92:
            guard let record = cluster.conversation(name), state.isLost(record), !state.awaitsLoad(record) else {
                return
            }
            try cluster.acceptLoss(of: record)
            models[name] = Model(incarnation: record.incarnation, history: nil)
        case 92..<94: replica = archive
        case 94:
            archive = replica
            backup = nil
            hasHadFault = true
        case 95..<98:
            try settle()
            backup = cluster
        default: try restoreBackup()
        }
    }

    private mutating func propose(_ command: Command.OneOf_Body) throws {
        if delayed == nil, random.chance(15) { delayed = command } else { try cluster.propose(command) }
    }

    private mutating func settle() throws {
        delayed = nil
        try cluster.settle(with: &archive)
        forgetEnded()
    }

    private mutating func restoreBackup() throws {
        guard let restored = backup.take() else { return }
        try settle()
        let generation = UInt32(cluster.state.generation) + 1
        cluster = restored
        try cluster.propose(.generationRaised(.with { $0.generation = generation }))
        replica = archive
        hasHadFault = true
    }

    /// Once all work has ended, nothing stays in the state.
    mutating func finish() throws {
        for _ in 0..<20 {
            for key in cluster.state.taskKeys { try cluster.cancel(key.id) }
            if usesArchive { try settle() }
            try cluster.persistAll()
            cluster.pass(milliseconds: 700_000)
            try cluster.fireAllTimers()
        }
        #expect(cluster.state.conversationBytes == 0)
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
            #expect(hasHadFault || !state.isLost(conversation), "\(context)")
            let keys = conversation.recentMessages.map(\.key)
            #expect(hasHadFault || Set(keys).count == keys.count, "\(context)")
            let model = models[conversation.name] ?? Model()
            guard !state.awaitsLoad(conversation), !state.isLost(conversation), let expected = model.history else {
                continue
            }
            #expect(conversation.state.sha256 == model.state, "\(context)")
            #expect(conversation.historyLength == expected.count, "\(context)")
            let stored = archive.history(of: conversation, in: state)
            #expect(stored == expected || stored == nil && hasHadFault, "\(context)")
        }
    }
}
