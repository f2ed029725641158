import Raft
import SwiftProtobuf
import Testing
import TestSupport

@testable import ClusterState

@Suite("Apply is total, deterministic and consistent")
struct FuzzTests {
    /// Small bounds, so that each is met all the time.
    static var tightLimits: Limits {
        var limits = Limits()
        limits.timersPerEntry = 4
        limits.movesPerEntry = 3
        limits.assignmentsPerEntry = 3
        limits.evictionsPerEntry = 2
        limits.forgottenRowsPerEntry = 6
        limits.rewoundRowsPerEntry = 10
        limits.nodes = 5
        limits.sessionWindow = 24
        limits.persistedTasksPerCommand = 20
        limits.evictionBuckets = 7
        limits.inlinePayloadBytes = 8
        limits.providers = 3
        limits.keysPerProvider = 2
        limits.spendingPerCommand = 3
        limits.spendingRows = 4
        limits.agents = 2
        limits.checkpointsPerTask = 3
        return limits
    }

    @Test(
        "random commands on reachable states: same hash on two replicas, every invariant after each entry",
        arguments: Fuzz.seeds(1...6))
    func everyEntry(seed: UInt64) throws {
        try run(seed: seed, entries: 600 * Fuzz.factor, checkingEach: 1, restoringEach: 100)
    }

    @Test("the commands of conversations among all others, including false reports of PostgreSQL")
    func withConversations() throws {
        var loads = 0
        for seed in Fuzz.seeds(201...202) {
            loads += try run(seed: seed, entries: 3_000, checkingEach: 10, restoringEach: 500, usesConversations: true)
                .loads
        }
        #expect(loads > 0)
    }

    @Test("long runs of random commands never trap", arguments: Fuzz.seeds(101...108))
    func long(seed: UInt64) throws {
        try run(seed: seed, entries: 12_500 * Fuzz.factor, checkingEach: 500, restoringEach: 2_500)
    }

    @Test(
        "tasks that wait, get messages and start children keep every invariant, also through the upgrade to worker versions",
        arguments: Fuzz.seeds(1...4), [false, true])
    func waits(seed: UInt64, upgrades: Bool) throws {
        var generator = CommandGenerator(seed: seed)
        var random = SeededGenerator(seed: seed &+ 1)
        var cluster = try Cluster.withJournal(settings: .with { $0.tasksPerUser = seed.isMultiple(of: 2) ? 3 : 0 })
        try cluster.request(.defining("careful", graceSeconds: 30))
        var outcomes: Set<WaitOutcomeCode> = []
        var folding = SeededGenerator(seed: seed &+ 2)
        cluster.payloads = MemoryPayloads()
        for step in 0..<1_000 * Fuzz.factor {
            if upgrades, step == 300 {
                let version = ClusterState.workerVersionsSince
                for node: UInt64 in 1...2 { try cluster.join(node, version: version) }
                #expect(try cluster.propose(.setMachineVersion(.with { $0.version = version })).rejection == nil)
            }
            let hasVersions = cluster.state.supportsWorkerVersions
            if cluster.state.foldsHistories, folding.chance(30) { try cluster.foldAtRandom(using: &folding) }
            if hasVersions, random.chance(15) { try cluster.propose(generator.versionCommand(cluster.state)) }
            if hasVersions, random.chance(30) {
                try cluster.request(generator.controlCommand(cluster.state))
                Invariants.check(cluster.state, "AMAS_FUZZ_SEED=\(seed) before step \(step)")
            }
            let state = cluster.state
            let job = Array(state.leasedJobs).randomElement(using: &random)
            let live = state.tasks(tenant: "default", limit: .max) { !$0.status.isTerminal }.tasks
            let task = live.randomElement(using: &random)
            switch random.below(100) {
            case 0..<30 where live.count < 6:
                try cluster.submit("t\(step)") { spec in
                    spec.steps = TaskSpec.steps(1 + random.below(2))
                    generator.addWorkerFields(to: &spec)
                    spec.steps[0].agent = random.chance(50) ? "careful" : "plain"
                    spec.budgetMicroUsd = 50
                    if hasVersions, random.chance(30) {
                        spec.deadlineMilliseconds = 30_000
                        spec.cancelsAtDeadline = true
                    }
                }
            case 0..<30: try cluster.request(generator.workerCommand(state))
            case 30..<40:
                _ = try cluster.claim("q\(random.below(2))") { claim in
                    claim.isProtocolTwo = true
                    claim.version = hasVersions ? generator.workerVersion() : ""
                }
            case 40..<46: try cluster.cancel(task?.key.id ?? "none")
            case 46..<49: try cluster.decide(task?.key.id ?? "none", random.chance(50))
            case 49..<58:
                guard let id = live.first(where: { $0.assignment != nil })?.key.id else { continue }
                try cluster.complete(id, step: UInt32(random.below(2)))
                if try cluster.park(id).rejection == nil, try cluster.node(of: id) != nil {
                    try cluster.finish(id, .failed)
                }
            case 58..<66:
                try cluster.persistAll()
                cluster.pass(milliseconds: random.chance(20) ? 600_000 : 10_000)
                try cluster.fireAllTimers()
            case 66: try cluster.restart()
            case 67..<75:
                let recipient = job?.task ?? task
                try cluster.request(.sending("text", on: "t\(random.below(2))", to: recipient?.key.id ?? "none"))
            default: try cluster.request(generator.waitCommand(state, job))
            }
            Invariants.check(cluster.state, "AMAS_FUZZ_SEED=\(seed) step \(step)")
            guard let job else { continue }
            outcomes.formUnion(
                cluster.state.checkpoints(of: job.task.key, step: job.record.step).map(\.record.wait.outcomeCode))
        }
        #expect(outcomes.isSuperset(of: [.message, .timeout]), "seed \(seed)")
    }

    /// The first replica sees every entry. The second is a restored snapshot that follows for as long as `following`
    /// entries: so what it computed anew from the tables is compared with what the first kept up to date.
    @discardableResult
    private func run(
        seed: UInt64, entries: Int, checkingEach: Int, restoringEach: Int, following: Int = 300,
        usesConversations: Bool = false
    ) throws -> Sightings {
        var random = SeededGenerator(seed: seed)
        var generator = CommandGenerator(seed: seed &* 31)
        generator.usesConversations = usesConversations
        var one = ClusterState(limits: Self.tightLimits)
        var two: ClusterState?
        var seen = Sightings()
        var kept = KeptPayloads()
        for step in 0..<entries {
            let entry = generator.next(for: one)
            let evicted = one.totals.evictions
            let loading = one.loadingConversationCount
            let known = one.tables.tasks.count
            let context = "AMAS_FUZZ_SEED=\(seed) step \(step) index \(one.index.next)"
            let configuration = random.chance(1) ? generator.membership(for: one) : nil
            let isSkipped = random.chance(1)
            let first = Self.apply(
                entry, or: configuration, isSkipped: isSkipped, term: generator.term, to: &one)
            if var replica = two.take() {
                let second = Self.apply(
                    entry, or: configuration, isSkipped: isSkipped, term: generator.term, to: &replica)
                guard Self.agree(first, second), one.hash == replica.hash else {
                    Issue.record("replicas disagree: \(context)")
                    return seen
                }
                two = replica
            }
            if let applied = try? first.get() {
                seen.note(applied)
                if one.loadingConversationCount < loading { seen.loads += 1 }
                kept.take(applied)
                if case .task(let key, _) = applied.outcome, let record = one.tables.tasks[key], !applied.isDuplicate,
                    record.createdRevision < record.persistedRevision, one.tables.tasks.count == known + 1,
                    one.totals.evictions == evicted
                {
                    seen.revivals += 1
                }
                if !Self.isBounded(applied) { Issue.record("an entry did too much: \(context)") }
            } else {
                seen.stops += 1
            }
            if step % checkingEach == 0 {
                Invariants.check(one, context)
                kept.check(one, context)
            }
            if step % restoringEach == 0 { two = try restored(one, context) }
            if step % restoringEach == following { two = nil }
        }
        Invariants.check(one, "AMAS_FUZZ_SEED=\(seed) at the end")
        kept.check(one, "AMAS_FUZZ_SEED=\(seed) at the end")
        if entries >= 5_000 { #expect(kept.most > 0, "no payload lay beside the state") }
        _ = try restored(one, "AMAS_FUZZ_SEED=\(seed) at the end")
        seen.expectEnoughWork(entries: entries, seed: seed)
        return seen
    }

    private static func apply(
        _ entry: [UInt8], or membership: Membership?, isSkipped: Bool, term: Term, to state: inout ClusterState
    ) -> Result<Applied, UpgradeRequired> {
        let index = state.index.next
        if isSkipped { return .success(state.skip(index: index, term: term)) }
        if let membership {
            return .success(state.applyInternal(index: index, term: term, membership: membership))
        }
        do throws(UpgradeRequired) {
            return .success(try state.apply(index: index, term: term, entry: entry[...]))
        } catch {
            return .failure(error)
        }
    }

    private static func agree(_ one: Result<Applied, UpgradeRequired>, _ two: Result<Applied, UpgradeRequired>) -> Bool
    {
        switch (one, two) {
        case (.success(let one), .success(let two)):
            // Events are rows of a table: the hash, which is compared too, covers them.
            one.outcome == two.outcome && one.assignments == two.assignments && one.isDuplicate == two.isDuplicate
                && one.changedTasks == two.changedTasks && one.events.count == two.events.count
                && one.payloads.map(\.digest) == two.payloads.map(\.digest)
                && one.changedProviders == two.changedProviders
        case (.failure(let one), .failure(let two)):
            one == two
        case (.success, .failure), (.failure, .success):
            false
        }
    }

    /// Each command of a batch has the bounds of an entry.
    private static func isBounded(_ applied: Applied) -> Bool {
        var commands = 1
        if case .batch(let outcomes) = applied.outcome { commands = max(1, outcomes.count) }
        return applied.assigned.count <= commands * tightLimits.assignmentsPerEntry
            && applied.released.count <= commands * (tightLimits.movesPerEntry + tightLimits.timersPerEntry)
    }

    /// What a run has met. A run that meets little proves little.
    struct Sightings {
        var stops = 0
        /// Tasks that came back after they had left.
        var revivals = 0
        /// Entries that ended a conversation's wait for PostgreSQL.
        var loads = 0
        private var accepted = 0
        private var names: Set<String> = []

        mutating func note(_ applied: Applied) {
            switch applied.outcome {
            case .done, .task, .batch: accepted += 1
            case .replayed: names.insert("replayed")
            case .rejected(let rejection): names.insert(String("\(rejection)".prefix { $0 != "(" }))
            }
            if applied.isDuplicate { names.insert("duplicate") }
            names.formUnion(applied.eventNames)
            for event in applied.events {
                if let state = BreakerState(event.record.provider.stateCode) { names.insert(state.name) }
                if let reason = event.record.failure.reason { names.insert(reason.name) }
            }
            if !applied.released.isEmpty { names.insert("released") }
        }

        func expectEnoughWork(entries: Int, seed: UInt64) {
            #expect(
                accepted > entries / 4 && stops < entries / 10, "seed \(seed): \(accepted) accepted, \(stops) stops")
            guard entries >= 5_000 else { return }
            #expect(revivals > 0, "seed \(seed): no task came back")
            let missing = Self.expected.subtracting(names).sorted()
            #expect(missing.isEmpty, "seed \(seed) never met \(missing)")
        }

        static let expected: Set<String> = [
            "replayed", "duplicate", "released", "malformed", "clusterExists", "invalid", "tooLarge", "overloaded",
            "idempotencyConflict", "unknownTask", "unknownNode", "unknownIncarnation",
            "unknownDependency", "unknownStep", "alreadyExists", "evicted", "wrongState", "stepAlreadyCompleted",
            "fenced", "stale", "sessionEnded", "outcomeForgotten", "windowExceeded", "notAllNodesReady",
            "changeInFlight", "notApproved", "noAttemptsLeft", "unknownAgent", "tooManyAgents",
            "task_created", "task_execution_started", "agent_started", "agent_completed", "agent_failed",
            "task_completed", "task_failed", "task_cancelled", "member_changed", "deadline", "max_attempts", "poison",
            "dependency_failed", "agents_failed", "breaker_changed", "closed", "open", "half_open", "approval_required",
            "rejected",
        ]
    }

    private func restored(_ state: ClusterState, _ context: String) throws -> ClusterState {
        var writer = SnapshotWriter(state)
        var reader = SnapshotReader(limits: Self.tightLimits)
        while let chunk = writer.next() { try reader.append(chunk) }
        let restored = try reader.finish()
        try #require(restored.hash == state.hash && restored.canonicalDigest() == state.canonicalDigest(), "\(context)")
        Invariants.check(restored, "restored, \(context)")
        return restored
    }
}
