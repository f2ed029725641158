import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

extension Cluster {
    /// Returns 0 if it is rejected.
    mutating func createToken(_ change: (inout ConversationTokenCreated) -> Void = { _ in }) throws -> UInt64 {
        var command = ConversationTokenCreated()
        command.seconds = 600
        command.spec.name = .chat()
        command.spec.createdBy = "alice"
        command.spec.secretDigest = Data(count: 32)
        command.spec.limits.budgetMicroUsd = 100
        command.spec.limits.messages = 6
        command.spec.limits.messagesPerMinute = 3
        command.spec.limits.messageBytes = 100
        command.spec.limits.queuedTurns = 4
        command.spec.limits.connections = 1
        change(&command)
        guard case .done(let id) = try request(.conversationTokenCreated(command)).outcome else { return 0 }
        return id
    }

    fileprivate mutating func reserveBudget(_ amount: UInt64, by holder: StepHolder) throws -> Outcome {
        var command = BudgetReserved()
        command.holder = holder
        command.id = amount
        command.microUsd = amount
        command.timeoutMilliseconds = 60_000
        return try request(.budgetReserved(command)).outcome
    }

    fileprivate mutating func bookCost(_ amount: UInt64, of id: String) throws {
        var command = UsageReported()
        command.taskID = id
        command.isCurrent = true
        command.reservation = amount
        command.usage.costMicroUsd = amount
        try request(.usageReported(command))
    }

    fileprivate mutating func spawnDetached(_ id: String, by holder: StepHolder) throws {
        var spec = TaskSpec.simple
        spec.steps[0].agent = "chat"
        spec.steps[0].queue = "q0"
        try request(.spawning(id, spec, by: holder, detached: true))
    }
}

struct ConversationTokenTests {
    @Test("a turn and the child of an earlier turn share the budget, also after the token has ended")
    func budget() throws {
        var cluster = try Cluster.withConversations()
        let token = try cluster.createToken()
        for id in ["first", "second"] { try cluster.sendTurn(id) { $0.turn.token = token } }
        let first = try cluster.leaseTurn()
        try cluster.spawnDetached("child", by: first)
        let child = try cluster.leaseTurn()
        try cluster.bookCost(30, of: "first")
        try cluster.commitTurn(first, items: [])
        let second = try cluster.leaseTurn()
        try cluster.request(.conversationTokensEnded(.with { $0.name = .chat() }))
        #expect(try cluster.reserveBudget(50, by: child) == .done(count: 1))
        #expect(try cluster.reserveBudget(21, by: second) == .rejected(.stale))
        try cluster.bookCost(50, of: "child")
        #expect(try cluster.reserveBudget(21, by: second) == .done(count: 0))
        #expect(try cluster.reserveBudget(20, by: second) == .done(count: 1))
        for id in ["child", "second"] { try cluster.cancel(id) }
        cluster.pass(milliseconds: ConversationTokenLimits.recheckMilliseconds)
        try cluster.fireAllTimers()
        #expect(cluster.state.conversationTokenCount == 0)
    }

    @Test("the rate recovers, and a further token ends a conversation's oldest")
    func limits() throws {
        var cluster = try Cluster.withConversations()
        let token = try cluster.createToken()
        func send(_ id: String) throws -> Rejection? { try cluster.sendTurn(id) { $0.turn.token = token }.rejection }
        #expect(try ["a", "b", "c", "d"].map(send) == [nil, nil, nil, .conversation(.tokenTooFast)])
        cluster.pass(milliseconds: 20_000)
        #expect(try send("d") == nil)
        for _ in 1..<ConversationTokenLimits.tokensPerConversation { _ = try cluster.createToken() }
        #expect(try send("e") == .conversation(.tokenQueueFull))
        _ = try cluster.createToken()
        #expect(try send("e") == .conversation(.tokenEnded))
    }
}

extension FuzzTests {
    @Test("a token sends only to its conversation, within its limits, until it ends", arguments: Fuzz.seeds(1...3))
    func conversationTokens(seed: UInt64) throws {
        var run = try TokenRun(seed: seed)
        for step in 0..<800 * Fuzz.factor {
            try run.act("t\(step)")
            if step.isMultiple(of: 20) { run.check("AMAS_FUZZ_SEED=\(seed) step \(step)") }
        }
        #expect(run.payers.count > 20, "seed \(seed)")
    }
}

/// Random commands, beside a naive model of the tokens.
private struct TokenRun {
    /// The token of each task.
    private(set) var payers: [String: UInt64] = [:]
    private var created: [UInt64] = [0]
    /// Covers only the tokens that no command has ended.
    private var names: [UInt64: ConversationName] = [:]
    private var spent: [UInt64: UInt64] = [:]
    private var cluster: Cluster
    private var random: SeededGenerator

    init(seed: UInt64) throws {
        var limits = Limits()
        limits.movesPerEntry = 2
        cluster = try Cluster.withConversations(limits: limits, idleSeconds: 300)
        random = SeededGenerator(seed: seed)
    }

    mutating func act(_ id: String) throws {
        let name = ConversationName.chat(random.chance(5) ? "" : "k\(random.below(2))")
        let task = cluster.state.taskKeys.randomElement(using: &random)?.id ?? "none"
        switch random.below(100) {
        case 0..<10: try create(name)
        case 10..<35:
            let token = created.suffix(3).randomElement(using: &random) ?? 0
            guard try cluster.sendTurn(id, to: name, { $0.turn.token = token }).rejection == nil else { return }
            #expect(token == 0 || names[token] == name && spent[token, default: 0] < 100)
            payers[id] = token
        case 35..<50: _ = try cluster.claimTurn()
        case 50..<83: try work(id)
        case 83..<87: try cluster.cancel(task)
        case 87..<91: try cluster.resume(task)
        case 91..<93:
            let applied =
                try random.chance(50)
                ? cluster.deleteConversation(name) : cluster.request(.conversationTokensEnded(.with { $0.name = name }))
            if applied.rejection == nil { names = names.filter { $0.value != name } }
        case 93..<95: try restore()
        default:
            try cluster.persistAll()
            cluster.pass(milliseconds: random.chance(20) ? 600_000 : 10_000)
            try cluster.fireAllTimers()
        }
    }

    private mutating func create(_ name: ConversationName) throws {
        let fault = random.below(20)
        let token = try cluster.createToken { command in
            command.spec.name = name
            if fault == 0 { command.seconds = .max }
            if fault == 1 { command.spec.limits.messagesPerMinute = 0 }
            if fault == 2 { command.spec.createdBy = String(repeating: "x", count: 70_000) }
            if fault == 3 { command.spec.clearName() }
            if fault == 4 { command.spec.limits.messagesPerMinute = .max }
        }
        #expect((token == 0) == (fault < 4 || name.key.isEmpty))
        created.append(token)
        names[token] = name
    }

    private mutating func work(_ id: String) throws {
        guard let job = Array(cluster.state.leasedJobs).randomElement(using: &random) else { return }
        var holder = StepHolder()
        holder.taskID = job.task.key.id
        holder.leaseSha256 = job.record.lease.sha256
        let amount = UInt64(10 + 20 * random.below(3))
        switch random.below(6) {
        case 0:
            try cluster.spawnDetached(id, by: holder)
            payers[id] = payers[holder.taskID]
        case 1: _ = try cluster.reserveBudget(amount, by: holder)
        case 2, 3:
            try cluster.bookCost(amount, of: holder.taskID)
            spent[payers[holder.taskID] ?? 0, default: 0] += amount
        case 4: try cluster.report(holder, .failed)
        default: try cluster.commitTurn(holder, items: [])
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
        var index = ConversationTokenIndex()
        for (_, row) in state.tables.conversationTokens.rows {
            let token = row.record
            index.tokenChanged(from: nil, to: token)
            #expect(token.spentMicroUsd == spent[token.id, default: 0], "\(context)")
            #expect(token.messages <= token.spec.limits.messages, "\(context)")
        }
        let kept = state.indexes.conversationTokens
        let waits = Invariants.rebuilt(state.tables.wrappedValue).waits
        let matches: [Bool] = [
            kept.due.elementsEqual(index.due), kept.byName.map(\.value) == index.byName.map(\.value),
            kept.countByCreator.map(\.value) == index.countByCreator.map(\.value),
            waits.tokenTasks.elementsEqual(state.indexes.waits.tokenTasks),
            waits.tokenTurns.elementsEqual(state.indexes.waits.tokenTurns),
            waits.tokenReserving.elementsEqual(state.indexes.waits.tokenReserving),
        ]
        #expect(!matches.contains(false), "\(context)")
    }
}
