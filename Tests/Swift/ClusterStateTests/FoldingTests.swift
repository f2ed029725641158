import FoundationEssentials
import SwiftProtobuf
import Testing
import TestSupport

@testable import ClusterState

@Suite("Folded histories")
struct FoldingTests {
    private var cluster: Cluster
    private var random = SeededGenerator(seed: 1)

    init() throws {
        cluster = try Cluster.withConversations()
        cluster.payloads = MemoryPayloads()
    }

    private mutating func store(_ count: Int, of bytes: Int, prefix: String = "c", by holder: StepHolder) throws {
        for number in 0..<count {
            let text = (0..<bytes / 16).map { _ in String(random.next(), radix: 16) }.joined()
            try cluster.save("\(prefix)\(number)", text, by: holder)
        }
    }

    private mutating func suspend(_ holder: StepHolder, wait: String = "next") throws {
        try cluster.request(.waiting(wait, by: holder, topics: [wait]))
        try cluster.request(.suspending(holder, for: [wait]))
    }

    private mutating func start(_ id: String, user: String = "alice") throws -> StepHolder {
        try cluster.submitToWorkers(id) { $0.createdBy = user }
        return try cluster.lease()
    }

    private mutating func limit(_ change: (inout Settings) -> Void) throws {
        #expect(try cluster.request(.settingsChanged(.with { change(&$0.settings) })).rejection == nil)
    }

    @Test(
        "a suspended task leaves memory, reads the same, and runs only with all its rows",
        arguments: [(20, 5_000), (500, 200), (3_000, 240), (30, 60_000), (2, 300_000)])
    mutating func roundTrip(count: Int, bytes: Int) throws {
        let holder = try start("a")
        try store(count, of: bytes, by: holder)
        var write = StreamWrite()
        write.holder = holder
        write.part = "reply"
        write.values = Data((0..<5_000).map { "\($0)\n" }.joined().utf8)
        write.ends = true
        try cluster.request(.streamsWritten(.with { $0.writes = [write] }))
        try suspend(holder)
        let before = try cluster.wholeHistory(of: key("a"))
        try cluster.foldAll()
        try cluster.restart()
        #expect(cluster.state.admittedBytes < 4_000)
        #expect(cluster.state.payloadCount <= 3 + Int(cluster.state.foldedBytes / 128_000))
        #expect(try cluster.wholeHistory(of: key("a")) == before)

        try cluster.request(.sending("hello", on: "next", to: "a"))
        #expect(try cluster.claim { $0.isProtocolTwo = true } == nil)
        try cluster.unfoldAll()
        let next = try cluster.lease()
        #expect(try cluster.save("c0", "another value", by: next).outcome == .done(count: 0))
        try cluster.fail(next)
        try cluster.request(.taskDeleted(.with { $0.taskID = "a" }))
        #expect(cluster.state.payloadCount == 0 && cluster.state.foldedBytes == 0)
    }

    @Test("an agent that is folded after every message keeps few payloads")
    mutating func repeatedFolds() throws {
        var holder = try start("a")
        for turn in 0..<40 {
            try store(1, of: 3_000, prefix: "turn\(turn)-", by: holder)
            try suspend(holder, wait: "wait\(turn)")
            let before = try cluster.wholeHistory(of: key("a"))
            try cluster.foldAll()
            #expect(cluster.state.isFolded(key("a")) && cluster.state.payloadCount <= 5)
            #expect(try cluster.wholeHistory(of: key("a")) == before)
            try cluster.request(.sending("hello", on: "wait\(turn)", to: "a"))
            try cluster.unfoldAll()
            holder = try cluster.lease()
            try cluster.request(.waiting("wait\(turn)", by: holder))
        }
    }

    @Test("a turn that ends while it is folded leaves the same checkpoints to its conversation")
    mutating func unfinishedTurn() throws {
        try cluster.sendTurn("a")
        let holder = try cluster.leaseTurn()
        try store(300, of: 400, by: holder)
        try cluster.requestApproval("pay", by: holder)
        let plain = cluster
        try cluster.foldAll()
        #expect(cluster.state.isFolded(key("a")))
        var turns: [TurnRecord] = []
        for var each in [plain, cluster] {
            try each.cancel("a")
            try each.restart()
            let turn = try #require(each.state.turn(of: key("a"))?.turn)
            turns.append(try each.readable.inlined(turn))
        }
        #expect(turns[0].checkpoints == turns[1].checkpoints)
        #expect(turns.map(\.omittedCheckpoints) == [44, 44])
    }

    @Test("a dry replay starts once the task is unfolded, and keeps it so")
    mutating func dryReplay() throws {
        let holder = try start("a")
        try store(3, of: 3_000, by: holder)
        try suspend(holder)
        try cluster.foldAll()
        var request = ReplayRequested()
        request.taskID = "a"
        request.version = "v2"
        try cluster.request(.replayRequested(request))
        #expect(cluster.state.indexes.replays.waiting.isEmpty)
        try cluster.unfoldAll()
        try cluster.foldAll()
        #expect(cluster.state.indexes.replays.waiting.count == 1 && !cluster.state.isFolded(key("a")))
        cluster.pass(milliseconds: cluster.state.limits.replayMilliseconds)
        try cluster.fireAllTimers()
        try cluster.foldAll()
        #expect(cluster.state.isFolded(key("a")))
    }

    @Test("tasks that wake together are unfolded as workers take them")
    mutating func backlog() throws {
        try limit { $0.admissionLimitBytes = 1 << 20 }
        for id in ["a", "b", "c"] {
            let holder = try start(id)
            try store(30, of: 200, by: holder)
            try suspend(holder)
        }
        try cluster.foldAll()
        for id in ["a", "b", "c"] { try cluster.request(.sending("hello", on: "next", to: id)) }
        for left in [2, 1, 0] {
            try cluster.unfoldAll()
            #expect(cluster.state.foldedTaskCount == left)
            _ = try cluster.lease()
        }
    }

    @Test("the brake holds only the user whose running step outruns folding, and an awaited message passes")
    mutating func memoryBrake() throws {
        try limit { $0.admissionLimitBytes = 1 << 20 }
        let holder = try start("a")
        try cluster.submitToWorkers("b") { $0.createdBy = "alice" }
        try store(4, of: 300_000, by: holder)
        #expect(try start("c", user: "bob").taskID == "c")
        #expect(try cluster.claim() == nil)
        #expect(try cluster.request(.sending("early", on: "next", to: "a")).rejection != nil)
        try cluster.request(.waiting("next", by: holder, topics: ["next"]))
        #expect(try cluster.request(.sending("awaited", on: "next", to: "a")).rejection == nil)
        #expect(try cluster.request(.sending("surplus", on: "next", to: "a")).rejection != nil)
        try cluster.foldAll()
        #expect(try cluster.lease().taskID == "b")
    }

    @Test("the default disk budget fits the volume, and an explicit one overrides it")
    mutating func smallVolume() throws {
        try cluster.propose(.historiesFolded(.with { $0.volumeBytes = 20 << 30 }))
        #expect(cluster.state.historyLimitBytes == 8 << 30)
        var settings = cluster.state.settings
        settings.resolvedHistoryLimitBytes = 24 << 30
        try limit { $0 = settings }
        #expect(cluster.state.historyLimitBytes == 24 << 30)
    }

    @Test("an explicit disk budget that equals the default outlasts the first fold")
    mutating func explicitBudget() throws {
        try limit { $0.resolvedHistoryLimitBytes = 24 << 30 }
        try cluster.propose(.historiesFolded(.with { $0.volumeBytes = 20 << 30 }))
        #expect(cluster.state.historyLimitBytes == 24 << 30)
    }

    @Test(
        "a conversation is charged for the kept checkpoints of a folded turn, and its user for the rest of the packs")
    mutating func chargeOfTurn() throws {
        try cluster.sendTurn("a")
        let holder = try cluster.leaseTurn()
        try store(ConversationLimits.checkpointsPerTurn, of: 400, by: holder)
        try store(20, of: 5_000, prefix: "omitted", by: holder)
        try cluster.requestApproval("pay", by: holder)
        var plain = cluster
        try plain.cancel("a")
        try cluster.foldAll()
        try cluster.cancel("a")
        // The references to the slices take some bytes more.
        let expected = plain.state.conversationBytes
        #expect((expected..<expected + 30_000).contains(cluster.state.conversationBytes))

        var state: ClusterState = cluster.state
        let user: String = try #require(state.task(key("a"))).grant.user
        state.removeTurn(of: key("a"))
        let freed: UInt64 = cluster.state.foldedBytes - state.foldedBytes
        let freedOfUser: UInt64 = cluster.state.foldedBytes(of: user) - state.foldedBytes(of: user)
        #expect(freed > 40_000 && freed < 110_000)
        #expect(freedOfUser == freed)
    }

    @Test("an awaited message may exceed the task's limits by a quarter", arguments: [true, false])
    mutating func awaitedMessage(isSuspended: Bool) throws {
        var limits = Limits.version1
        limits.journalCheckpointsPerTask = 10
        limits.checkpointBytesPerTask = 16_000
        cluster = try Cluster.withConversations(limits: limits)
        let holder = try start("a")
        for number in 0..<8 { try cluster.save("c\(number)", String(repeating: "x", count: 1_900), by: holder) }
        try cluster.request(.waiting("next", by: holder, topics: ["next"]))
        if isSuspended { try cluster.request(.suspending(holder, for: ["next"])) }
        let text = String(repeating: "x", count: 3_000)
        #expect(try cluster.request(.sending("early", on: "other", to: "a")).rejection == .tooMany(limit: 9))
        let tooLong = try cluster.request(.sending(text + text, on: "next", to: "a"))
        #expect(tooLong.rejection == .tooLarge(limitBytes: 20_000))
        #expect(try cluster.request(.sending(text, on: "next", to: "a")).rejection == nil)
        #expect(try cluster.request(.sending("surplus", on: "next", to: "a")).rejection == .tooMany(limit: 9))
        let receiver = isSuspended ? try cluster.lease() : holder
        #expect(try cluster.request(.waiting("next", by: receiver)).outcome == .done(count: 1))
    }

    @Test("the readers of a folded task do not use the threads that wake it")
    mutating func observers() async throws {
        let holder = try start("a")
        try store(3, of: 3_000, by: holder)
        try suspend(holder)
        try cluster.foldAll()
        let state = cluster.readable
        let source = try #require(state.payloadSource as? MemoryPayloads)
        let task = key("a")
        _ = try await state.onPayloadThread { state throws(PayloadError) in try state.unfoldCommand(for: [task]) }
        #expect(source.observerJobs == 0)
        _ = try await state.loadHistory(of: task)
        #expect(source.observerJobs == 1)
    }

    @Test("a user above the disk share still starts children, and compensates")
    mutating func workThatFreesSpace() throws {
        var spec = TaskSpec.simple
        spec.steps[0].queue = "q"
        spec.createdBy = "alice"
        try cluster.request(.defining(spec.steps[0].agent, graceSeconds: 60))
        try limit { $0.historyLimitBytes = 10_000 }
        let waiting = try start("a")
        let running = try start("b")
        try store(4, of: 3_000, by: waiting)
        try suspend(waiting)
        try cluster.foldAll()
        #expect(!cluster.state.mayLease(for: "alice"))
        #expect(try cluster.request(.spawning("child", spec, by: running)).rejection == nil)
        #expect(cluster.state.mayLease(for: "alice"))
        #expect(try cluster.lease().taskID == "child")
        #expect(!cluster.state.mayLease(for: "alice"))
        try cluster.cancel("a")
        try cluster.unfoldAll()
        #expect(try cluster.lease().taskID == "a")
        #expect(!cluster.state.mayLease(for: "alice"))
    }

    @Test("far above the disk budget a user only continues tasks, and at twice the budget not even that")
    mutating func upperBound() throws {
        cluster = try Cluster.withConversations(version: ClusterState.userBoundsSince)
        cluster.payloads = MemoryPayloads()
        let waiting = try start("a")
        try cluster.submitToWorkers("backlog") { $0.createdBy = "alice" }
        try store(20, of: 3_000, by: waiting)
        try suspend(waiting)
        try cluster.foldAll()
        let held = cluster.state.foldedBytes(of: "alice")
        func claim(withLimit bytes: UInt64) throws -> String? {
            try limit { $0.historyLimitBytes = bytes }
            return try cluster.claim { $0.isProtocolTwo = true }?.taskID
        }
        #expect(try claim(withLimit: held * 2 / 3) == nil)
        try cluster.request(.sending("hello", on: "next", to: "a"))
        try cluster.unfoldAll()
        #expect(try claim(withLimit: held / 3) == nil)
        #expect(try claim(withLimit: held * 2 / 3) == "a")
    }

    @Test("a user who overfills the disk budget does not brake one who holds much less")
    mutating func overfilledBudget() throws {
        try limit { $0.historyLimitBytes = 200_000 }
        for (user, count) in [("bob", 2), ("cem", 30), ("alice", 100)] {
            let holder = try start(user, user: user)
            try store(count, of: 3_000, by: holder)
            try suspend(holder)
        }
        try cluster.foldAll()
        let state = cluster.state
        #expect(["alice", "bob", "cem"].map(state.isBraked) == [true, false, true])
        #expect(state.foldedBytesByTask(of: "bob", tenant: "default") == ["bob": Int(state.foldedBytes(of: "bob"))])
    }

    @Test("behind a backlog that fills a user's share, each level of children has room and runs first")
    mutating func backlogOfParents() throws {
        try limit { $0.admissionLimitBytes = 2 << 20 }
        var spec = TaskSpec.simple
        spec.createdBy = "alice"
        spec.steps[0].queue = "q"
        spec.description_p = String(repeating: "x", count: 15_000)
        spec.resultLimitBytes = 100
        for number in 0..<150 { try cluster.submit("root\(number)") { $0 = spec } }
        var holder = try cluster.lease()
        for (level, percent) in [("child", 89.0), ("grandchild", 94.0)] {
            for number in 0..<30 { try cluster.request(.spawning("\(level)\(number)", spec, by: holder)) }
            #expect(abs(Double(cluster.state.admittedBytes) * 100 / Double(2 << 20) - percent) < 1.5)
            holder = try cluster.lease()
            #expect(holder.taskID == "\(level)0")
        }
    }

    @Test("a user above the disk share submits nothing, and runs one step at a time")
    mutating func diskBudget() throws {
        try limit { $0.historyLimitBytes = 10_000 }
        let holder = try start("a")
        for id in ["b", "c"] { try cluster.submitToWorkers(id) { $0.createdBy = "alice" } }
        try store(4, of: 3_000, by: holder)
        try suspend(holder)
        try cluster.foldAll()
        #expect(try cluster.submit("d") { $0.createdBy = "alice" }.rejection != nil)
        #expect(try cluster.lease().taskID == "b")
        #expect(try cluster.claim() == nil)
        #expect(try start("e", user: "bob").taskID == "e")
        #expect(try cluster.request(.sending("hello", on: "next", to: "a")).rejection == nil)
        try cluster.cancel("a")
        try cluster.persistAll()
        #expect(try cluster.lease().taskID == "c")
    }
}
