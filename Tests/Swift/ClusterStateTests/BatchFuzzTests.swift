import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

extension FuzzTests {
    @Test("a batch equals its commands one by one, also on evicted, folded and lost rows", arguments: Fuzz.seeds(1...8))
    func batches(seed: UInt64) throws {
        var run = try BatchRun(seed: seed, version: ClusterState.supportedMachineVersion)
        for step in 0..<1_500 * Fuzz.factor {
            let differences = try run.act(step)
            try #require(differences.isEmpty, "AMAS_FUZZ_SEED=\(seed) step \(step)")
            if step.isMultiple(of: 10) { Invariants.check(run.cluster.state, "AMAS_FUZZ_SEED=\(seed) step \(step)") }
        }
        print("batched commands, seed \(seed): \(run.comparison.summary); states: \(run.statesSummary)")
        #expect(BatchComparison.Kind.allCases.filter { run.comparison.accepted[$0] == nil } == [], "seed \(seed)")
        #expect(run.comparison.withSeveralLoads > 0 && run.comparison.skipped > 0, "seed \(seed)")
        #expect(BatchRun.Condition.allCases.filter { run.states[$0] == nil } == [], "seed \(seed)")
    }

    @Test("a batch equals its commands one by one, in the states that all commands reach", arguments: Fuzz.seeds(1...8))
    func batchesInAnyState(seed: UInt64) throws {
        var generator = CommandGenerator(seed: seed)
        generator.usesConversations = true
        var comparison = BatchComparison()
        var cluster = Cluster(limits: Self.tightLimits)
        var creation = generator.creation()
        creation.machineVersion = ClusterState.supportedMachineVersion
        cluster.time = 0
        try cluster.propose(.clusterCreated(creation))
        for step in 0..<2_000 * Fuzz.factor {
            let entry = generator.next(for: cluster.state)
            _ = try? cluster.state.apply(index: cluster.state.index.next, term: generator.term, entry: entry[...])
            guard step.isMultiple(of: 5), cluster.state.leasedJobs.contains(where: { _ in true }) else { continue }
            cluster.term = generator.term
            cluster.time = cluster.state.now.microseconds
            cluster.wallOffset = Int64(cluster.state.wallTimeMicroseconds) - Int64(cluster.time)
            let differences = try comparison.applyBatch(to: &cluster, &generator)
            try #require(differences.isEmpty, "AMAS_FUZZ_SEED=\(seed) step \(step)")
        }
        print("batched commands in any state, seed \(seed): \(comparison.summary)")
        #expect(comparison.accepted.count > 5, "seed \(seed)")
    }

    @Test(
        "at version 13 the comparison finds reports that share their rows, and apply repairs them",
        arguments: Fuzz.seeds(1...8))
    func batchesOfVersion13(seed: UInt64) throws {
        var run = try BatchRun(seed: seed, version: ClusterState.batchesSince)
        var findings = 0
        for step in 0..<1_000 * Fuzz.factor {
            let wasDamaged = run.isDamaged
            let differences = try run.act(step)
            if run.isDamaged, !wasDamaged {
                #expect(differences.contains { $0.hasPrefix("- turns ") }, "AMAS_FUZZ_SEED=\(seed) step \(step)")
                findings += 1
            }
            if run.isDamaged, step.isMultiple(of: 3) { try run.cluster.restart() }
            if wasDamaged, !run.isDamaged { run.checkRepair("AMAS_FUZZ_SEED=\(seed) step \(step)") }
        }
        #expect(findings > 0, "seed \(seed)")
        try run.cluster.raiseVersion()
        run.checkRepair("AMAS_FUZZ_SEED=\(seed) at the end")
    }
}

/// Batches among the commands that evict, fold and lose the rows that they work on.
private struct BatchRun {
    enum Condition: CaseIterable {
        case evicted, loading, folded, lost
    }

    var cluster: Cluster
    private(set) var comparison = BatchComparison()
    /// The number of batches that have started from a state with each condition.
    private(set) var states: [Condition: Int] = [:]
    private var generator: CommandGenerator
    private var random: SeededGenerator
    private var archive = MockArchive()
    private var replica = MockArchive()

    var isDamaged: Bool { cluster.state.indexes.conversations.hasSharedIncarnation }
    var statesSummary: String { Condition.allCases.map { "\($0) \(states[$0] ?? 0)" }.joined(separator: ", ") }

    init(seed: UInt64, version: UInt32) throws {
        var limits = Limits()
        if seed.isMultiple(of: 2) {
            limits.movesPerEntry = 3
            limits.assignmentsPerEntry = 2
            limits.forgottenRowsPerEntry = 6
        }
        var settings = Settings()
        settings.retainedLimitBytes = 1
        settings.eventWindowCount = 30
        settings.tombstoneLimit = seed.isMultiple(of: 3) ? 1 : 0
        cluster = try Cluster.withConversations(settings: settings, limits: limits, version: version)
        cluster.payloads = MemoryPayloads()
        generator = CommandGenerator(seed: seed)
        generator.usesConversations = true
        random = SeededGenerator(seed: seed &+ 1)
    }

    /// Returns the differences that a batch has shown.
    mutating func act(_ step: Int) throws -> [String] {
        let state = cluster.state
        let name = ConversationName.chat("k\(random.below(6))")
        let live = state.tasks(tenant: "default", limit: .max) { !$0.status.isTerminal }.tasks
        let id = live.randomElement(using: &random)?.key.id ?? "none"
        switch random.below(100) {
        case 0..<22:
            noteConditions()
            return try comparison.applyBatch(to: &cluster, &generator)
        case 22..<50 where live.count > 14: try cluster.cancel(id)
        case 22..<28: try cluster.sendTurn("t\(step)", to: name)
        case 28..<32: try leaveJobs(step)
        case 36..<42 where state.supportsChats: try cluster.request(generator.chatCommand(state))
        case 32..<36:
            try cluster.submit("t\(step)") { spec in
                spec.steps = TaskSpec.steps(1 + random.below(2))
                generator.addWorkerFields(to: &spec)
            }
        case 36..<52: try cluster.request(generator.anyClaim(state))
        case 52..<70: try actOnArchive(name)
        case 70..<76:
            try cluster.request(.replaying(id, on: "v1"))
            try cluster.request(generator.anyClaim(cluster.state))
        case 76..<82: try cluster.propose(.historiesFolded(cluster.readable.foldCommand(for: live.map(\.key))))
        case 82..<85: try cluster.propose(.historiesUnfolded(cluster.readable.unfoldCommand(for: state.tasksToUnfold)))
        case 85..<89: try cluster.request(generator.controlCommand(state))
        case 89..<92: try cluster.request(.sending("text", on: "t\(random.below(2))", to: id))
        case 92: try cluster.deleteConversation(name)
        default:
            try cluster.persistAll()
            cluster.pass(milliseconds: 10_000)
            try cluster.fireTimers()
        }
        return []
    }

    /// Two conversations each start a job, and are then evicted.
    private mutating func leaveJobs(_ step: Int) throws {
        for number in 0..<2 { try cluster.sendTurn("t\(step)-\(number)", to: .chat("j\(step)-\(number)")) }
        try exchangeWithArchive()
        for _ in 0..<4 { try cluster.request(generator.anyClaim(cluster.state)) }
        for job in cluster.state.leasedJobs where job.task.spec.isTurn {
            try cluster.request(.spawning("job-\(job.task.key.id)", .job, by: StepHolder(job), detached: true))
            try cluster.commitTurn(StepHolder(job), items: ["item"])
            try cluster.request(generator.anyClaim(cluster.state))
        }
        try exchangeWithArchive()
    }

    private mutating func actOnArchive(_ name: ConversationName) throws {
        switch random.below(40) {
        case 0..<4: replica = archive
        case 4: archive = replica
        case 5 where random.chance(30):
            let generation = UInt32(cluster.state.generation) + 1
            try cluster.propose(.generationRaised(.with { $0.generation = generation }))
        case 6..<9: try cluster.request(.conversationLossAccepted(ConversationLossAccepted()))
        default: try exchangeWithArchive()
        }
    }

    private mutating func exchangeWithArchive() throws {
        try cluster.propose(archive.write(cluster.state))
        for waiting in cluster.state.conversationsToLoad {
            if let load = archive.load(waiting, in: cluster.state) { try cluster.propose(.conversationLoaded(load)) }
        }
    }

    private mutating func noteConditions() {
        let state = cluster.state
        let conversations = state.tables.conversations.rows.map(\.value.record)
        if state.hasArchivedConversations { states[.evicted, default: 0] += 1 }
        if state.loadingConversationCount > 0 { states[.loading, default: 0] += 1 }
        if !state.tables.folds.isEmpty { states[.folded, default: 0] += 1 }
        if conversations.contains(where: state.isLost) { states[.lost, default: 0] += 1 }
    }

    /// Every turn that waits is in the conversation that it was sent to.
    func checkRepair(_ context: String) {
        let state = cluster.state
        Invariants.check(state, context)
        for (key, row) in state.tables.tasks.rows where row.record.awaitsTurn {
            let name = state.turn(of: key)?.conversation.name
            #expect(name != nil, "\(context)")
            #expect(!row.record.lineage.hasConversation || name == row.record.lineage.conversation.name, "\(context)")
        }
    }
}
