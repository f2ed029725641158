import FoundationEssentials
import SwiftProtobuf
import Testing

@testable import ClusterState

extension Cluster {
    fileprivate static func withChats(settings: Settings = Settings()) throws -> Cluster {
        var cluster = try withConversations(settings: settings, version: ClusterState.chatsSince)
        try cluster.request(.digestKeyCreated(.with { $0.key = Data(count: ClusterState.digestKeyBytes) }))
        return cluster
    }

    fileprivate func turn(_ id: String) throws -> TurnRecord {
        try #require(TaskKey(tenant: "default", id: id).flatMap(state.turn(of:))?.turn)
    }

    fileprivate func customer(ofTask id: String) -> String? {
        TaskKey(tenant: "default", id: id).flatMap(state.task)?.spec.customer.label
    }

    @discardableResult
    fileprivate mutating func steer(_ id: String, isPublic: Bool = false) throws -> Applied {
        try sendTurn(id) { command in
            command.turn.ifBusyCode = .steer
            command.turn.isPublic = isPublic
        }
    }

    @discardableResult
    fileprivate mutating func sendTurn(_ id: String, to name: ConversationName = .chat(), customer: String) throws
        -> Applied
    {
        try sendTurn(id, to: name) { $0.spec.customer = Customer(customer, of: name) }
    }
}

struct SteeringTests {
    private var cluster: Cluster
    private let running: StepHolder

    init() throws {
        cluster = try Cluster.withChats()
        try cluster.sendTurn("first")
        running = try cluster.leaseTurn()
    }

    @Test("a taken message completes with its taker, and one that was not taken runs")
    mutating func taken() throws {
        try cluster.steer("taken")
        #expect(try cluster.request(.taking(["taken"], by: running)).outcome == .done(count: 1))
        #expect(try cluster.request(.taking(["taken"], as: "again", by: running)).rejection == .stale)
        try cluster.steer("late")
        try cluster.commitTurn(running, items: ["reply"])
        #expect(try cluster.status("taken") == .completed)
        #expect(try cluster.turn("taken").takenBy == "first")
        #expect(try cluster.leaseTurn().taskID == "late")
    }

    @Test("the messages of a taker that fails become ordinary turns")
    mutating func takerFails() throws {
        try cluster.steer("taken")
        try cluster.request(.taking(["taken"], by: running))
        try cluster.report(running, .failed) { $0.finish.outcomeCode = .failed }
        let next = try cluster.leaseTurn()
        #expect(next.taskID == "taken")
        #expect(try cluster.turn("taken").takenBy.isEmpty)
    }

    @Test("a stop cancels the offered and the taken messages, and no queued one")
    mutating func stop() throws {
        try cluster.steer("taken")
        try cluster.request(.taking(["taken"], by: running))
        try cluster.sendTurn("queued")
        try cluster.steer("offered")
        try cluster.cancel("first")
        #expect(try ["taken", "offered"].map { try cluster.status($0) } == [.cancelled, .cancelled])
        #expect(try cluster.leaseTurn().taskID == "queued")
    }

    @Test("a taken message that is cancelled is retried only if its taker does not complete", arguments: [true, false])
    mutating func cancelledMessage(takerCompletes: Bool) throws {
        try cluster.steer("taken")
        try cluster.request(.taking(["taken"], by: running))
        try cluster.cancel("taken")
        let early = try cluster.request(.submitTask(.retry("early", of: cluster.turn("taken"))))
        #expect(early.rejection == .conversation(.taken))
        if takerCompletes {
            try cluster.commitTurn(running, items: ["reply"])
        } else {
            try cluster.report(running, .failed) { $0.finish.outcomeCode = .failed }
        }
        let late = try cluster.request(.submitTask(.retry("late", of: cluster.turn("taken"))))
        #expect(late.rejection == (takerCompletes ? .conversation(.taken) : nil))
    }

    @Test("a stopped message can follow the retry of its turn, also after that has completed")
    mutating func stoppedMessage() throws {
        try cluster.steer("withdrawn")
        try cluster.cancel("withdrawn")
        try cluster.steer("stopped")
        try cluster.cancel("first")
        #expect(try ["withdrawn", "stopped"].map { try cluster.turn($0).offeredTo } == ["", "first"])
        try cluster.request(.submitTask(.retry("retry", of: cluster.turn("first"))))
        try cluster.commitTurn(cluster.leaseTurn(), items: ["reply"])
        let withdrawn = try cluster.request(.submitTask(.retry("one", of: cluster.turn("withdrawn"))))
        #expect(withdrawn.rejection == .conversation(.notRetriable))
        #expect(try cluster.request(.submitTask(.retry("two", of: cluster.turn("stopped")))).rejection == nil)
    }

    @Test("a public message does not steer a private turn")
    mutating func publicMessage() throws {
        try cluster.steer("public", isPublic: true)
        #expect(try cluster.request(.taking(["public"], by: running)).rejection == .stale)
    }

    @Test("a turn with an unknown outcome is not retried, and another one is retried once")
    mutating func retries() throws {
        #expect(
            try cluster.request(.submitTask(.retry("early", of: cluster.turn("first")))).rejection
                == .conversation(.notRetriable))
        var once = CheckpointSaved()
        once.holder = running
        once.name = "charge"
        once.details.contentCode = .pending
        once.details.onceCode = .started
        try cluster.request(.checkpointSaved(once))
        try cluster.cancel("first")
        #expect(
            try cluster.request(.submitTask(.retry("again", of: cluster.turn("first")))).rejection
                == .conversation(.unknownOutcome))
        try cluster.sendTurn("second")
        try cluster.cancel("second")
        #expect(try cluster.request(.submitTask(.retry("retry", of: cluster.turn("second")))).rejection == nil)
        #expect(try cluster.request(.submitTask(.retry("twice", of: cluster.turn("second")))).rejection == .stale)
    }
}

struct CustomerTests {
    private let customer = Customer("42", of: .chat())

    @Test("a conversation keeps its first customer, also while it is evicted", arguments: [false, true])
    func firstLabel(isEvicted: Bool) throws {
        var settings = Settings()
        settings.retainedLimitBytes = 1
        var cluster = try Cluster.withChats(settings: settings)
        var archive = MockArchive()
        try cluster.sendTurn("first", customer: "42")
        try cluster.commitTurn(cluster.leaseTurn(), items: ["reply"])
        if isEvicted {
            try cluster.settle(with: &archive)
            try #require(cluster.conversation() == nil)
        }
        let other = try cluster.sendTurn("other", customer: "43")
        try cluster.sendTurn("plain")
        if isEvicted {
            try cluster.settle(with: &archive)
            #expect(try cluster.status("other") == .cancelled)
        } else {
            #expect(other.rejection == .conversation(.otherCustomer))
        }
        #expect(cluster.conversation()?.customer == "42")
        #expect(cluster.customer(ofTask: "plain") == "42")
    }

    @Test("a task reaches its own customer's conversations, and those without one only as shared")
    func reach() throws {
        var cluster = try Cluster.withChats()
        try cluster.sendTurn("sender", customer: "42")
        let sender = try cluster.leaseTurn()
        try cluster.sendTurn("a", to: .chat("other"), customer: "43")
        try cluster.sendTurn("b", to: .chat("common"))
        func send(_ id: String, to name: ConversationName, _ target: TurnTargetCode) throws -> Rejection? {
            try cluster.request(.sending(.turn(id, to: name), target, by: sender)).rejection
        }
        #expect(try send("1", to: .chat("other"), .customer) == .conversation(.otherCustomer))
        #expect(try send("2", to: .chat("other"), .shared) == .conversation(.otherCustomer))
        #expect(try send("3", to: .chat("common"), .customer) == .conversation(.otherCustomer))
        #expect(try send("4", to: .chat("common", user: "bob"), .shared) == .invalid(field: "turn"))
        #expect(try send("shared", to: .chat("common"), .shared) == nil)
        #expect(try send("own", to: .chat("memory"), .customer) == nil)
        #expect(cluster.conversation(.chat("memory"))?.customer == "42")
        #expect(["shared", "own"].map(cluster.customer(ofTask:)) == ["", "42"])

        try cluster.deleteConversation()
        try cluster.fireAllTimers()
        #expect(cluster.customer(ofTask: "sender") == nil)
        #expect(try ["shared", "own"].allSatisfy { try !cluster.status($0).isTerminal })
    }

    @Test("two conversations that one entry starts both run their turns, with the sender's customer")
    func sentTurnsInOneEntry() throws {
        var cluster = try Cluster.withChats()
        var archive = MockArchive()
        try cluster.sendTurn("sender", customer: "42")
        let sender = try cluster.leaseTurn()
        let keys = ["cart", "memory"]
        var batch = CommandsBatched()
        batch.commands = keys.compactMap {
            BatchedCommand(.sending(.turn($0, to: .chat($0)), .customer, by: sender), chain: 0)
        }
        #expect(try cluster.request(.commandsBatched(batch)).outcome == .batch([.done(count: 1), .done(count: 1)]))
        try cluster.settle(with: &archive)
        Invariants.check(cluster.state, "after the load")
        let conversations = keys.compactMap { cluster.conversation(.chat($0)) }
        #expect(Set(conversations.map(\.incarnation)).count == 2)
        #expect(conversations.allSatisfy { $0.customer == "42" && $0.runningTurn == 1 })
    }

    @Test("an erasure refuses its customer's new work until it has finished, and no other's")
    func erasure() throws {
        var cluster = try Cluster.withChats()
        try cluster.sendTurn("first", customer: "42")
        let running = try cluster.leaseTurn()
        try cluster.request(.erasing(customer))
        let refused = Rejection.conversation(.customerErasing)
        #expect(try cluster.sendTurn("inherits").rejection == refused)
        #expect(try cluster.sendTurn("new", to: .chat("new"), customer: "42").rejection == refused)
        #expect(try cluster.request(.spawning("child", .job, by: running, detached: true)).rejection == refused)
        #expect(try cluster.sendTurn("bob's", to: .chat(user: "bob"), customer: "42").rejection == nil)
        var report = CustomerErasureReported()
        report.customer = customer
        report.startedRevision = try #require(cluster.state.erasure(of: customer, tenant: "default")).startedRevision
        report.isFinished = true
        try cluster.request(.customerErasureReported(report))
        #expect(cluster.state.erasure(of: customer, tenant: "default")?.hasCustomer == false)
        #expect(try cluster.sendTurn("later", to: .chat("new"), customer: "42").rejection == nil)
    }

    @Test("the events of deleted tasks leave the window within the tombstone period, without another command")
    func events() throws {
        var cluster = try Cluster.withChats()
        for id in ["first", "second"] {
            try cluster.sendTurn(id)
            try cluster.deleteConversation()
            cluster.pass(milliseconds: 1_000)
        }
        let deleted = cluster.state.lastErasureIndex
        for _ in 0..<2 {
            #expect(cluster.state.tables.events.contains { $0.value.record.taskID == "second" })
            cluster.pass(milliseconds: cluster.state.settings.tombstoneMilliseconds / 2)
            try cluster.fireAllTimers()
        }
        #expect(!cluster.state.tables.events.contains { !$0.value.record.taskID.isEmpty })
        #expect(cluster.state.lastErasureIndex > deleted)
    }
}
