import ClusterState
import SwiftProtobuf
import Testing

@Suite("Waits, messages and children")
struct WaitTests {
    private var cluster: Cluster
    private var lease: StepHolder
    private let spec: TaskSpec

    init() throws {
        cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a") { $0.budgetMicroUsd = 100 }
        lease = try cluster.lease()
        spec = try cluster.task("a").spec
    }

    private mutating func receive(_ name: String, milliseconds: UInt64? = nil) throws -> String? {
        try cluster.request(.waiting(name, by: lease, topics: ["chat", "stop"], milliseconds: milliseconds))
        return try cluster.checkpoint(name, of: "a")
    }

    private mutating func spawn(_ id: String, by parent: StepHolder, detached: Bool = false) throws -> StepHolder {
        try cluster.request(.spawning(id, spec, by: parent, detached: detached))
        return try cluster.lease()
    }

    @Test("messages are received once and in order, and a resume returns those that it discards")
    mutating func order() throws {
        for (text, topic) in [("1", "stop"), ("other", "chatter"), ("2", "chat"), ("3", "chat")] {
            try cluster.request(.sending(text, on: topic, to: "a"))
        }
        #expect(try [receive("x"), receive("x"), receive("y")] == ["1", "1", "2"])
        try cluster.fail(lease)
        #expect(try cluster.request(.sending("late", on: "chat", to: "a")).rejection == .wrongState(.failed))
        try cluster.resume("a", from: "y")
        lease = try cluster.lease()
        #expect(try [receive("x"), receive("y"), receive("z"), receive("none")] == ["1", "2", "3", ""])
    }

    @Test("a year's timeout survives a restart, and a later message is left for the next wait")
    mutating func timeout() throws {
        let year = Limits.version1.waitMilliseconds
        #expect(try receive("x", milliseconds: year + 1) == nil && receive("x", milliseconds: year) == "")
        try cluster.request(.suspending(lease, for: ["x"]))
        try cluster.persistAll()
        try cluster.restart()
        cluster.pass(milliseconds: year - 1_000)
        try cluster.fireAllTimers()
        #expect(try cluster.task("a").record.isSuspended)
        cluster.pass(milliseconds: 2_000)
        try cluster.fireAllTimers()
        lease = try cluster.lease()
        try cluster.request(.sending("late", on: "chat", to: "a"))
        #expect(try [receive("x", milliseconds: year), receive("y")] == [#"{"kind":"timeout"}"#, "late"])
    }

    @Test("a message between a wait and its suspension is not missed")
    mutating func race() throws {
        #expect(try receive("x") == "")
        try cluster.request(.sending("1", on: "chat", to: "a"))
        try cluster.request(.suspending(lease, for: ["x"]))
        lease = try cluster.lease()
        #expect(try receive("x") == "1")
    }

    @Test("a join frees the parent's permit, and wakes it after the last child")
    mutating func join() throws {
        cluster = try Cluster.withJournal(settings: .with { $0.tasksPerUser = 1 })
        try cluster.submitToWorkers("a")
        lease = try cluster.lease()
        let ids = ["b", "c", "d"]
        for id in ids + ids { try cluster.request(.spawning(id, spec, by: lease)) }
        try cluster.request(.waiting("join", by: lease, children: ids))
        try cluster.request(.suspending(lease, for: ["join"]))
        for _ in ids {
            #expect(try cluster.task("a").record.isSuspended)
            let child = try cluster.lease()
            try cluster.fail(child)
        }
        #expect(try cluster.lease().taskID == "a" && cluster.task("a").record.children == 3)
    }

    @Test("a cancellation passes through a finished child, and stops at a detached one")
    mutating func cascade() throws {
        let finished = try spawn("finished", by: lease)
        let detached = try spawn("detached", by: lease, detached: true)
        _ = try [spawn("attached", by: finished), spawn("free", by: detached)]
        try cluster.fail(finished)
        try cluster.cancel("a")
        #expect(try ["attached", "detached", "free"].map(cluster.status) == [.cancelled, .executing, .executing])
    }

    @Test("descendants share the budget, and keep a finished ancestor in the state for it")
    mutating func budget() throws {
        let child = try spawn("child", by: lease)
        let grandchild = try spawn("grandchild", by: child)
        try cluster.request(.spending(20, on: "a"))
        #expect(try cluster.request(.reserving(60, by: grandchild)).outcome == .done(count: 1))
        #expect(try cluster.request(.reserving(30, by: lease)).rejection == .stale)
        try cluster.request(.spending(55, on: "grandchild"))
        for holder in [lease, child, grandchild] {
            #expect(try cluster.request(.reserving(26, by: holder)).outcome == .done(count: 0))
            #expect(try cluster.task("a").record.descendantCostMicroUsd == 55)
            try cluster.fail(holder)
            try cluster.persistAll()
            cluster.pass(milliseconds: 600_000)
            try cluster.fireAllTimers()
        }
        #expect(cluster.state.task(key("a")) == nil)
    }

    @Test("a cancelled agent compensates until it ends or its grace period does", arguments: [true, false])
    mutating func compensation(ends: Bool) throws {
        try cluster.request(.defining(spec.steps[0].agent, graceSeconds: 60))
        #expect(try receive("x") == "")
        try cluster.request(.suspending(lease, for: ["x"]))
        try cluster.cancel("a")
        cluster.pass(milliseconds: 30_000)
        try cluster.fireAllTimers()
        lease = try cluster.lease()
        #expect(try receive("x") == #"{"kind":"cancelled"}"# && cluster.save("undo", "1", by: lease).rejection == nil)
        if ends { try cluster.fail(lease) } else { cluster.pass(milliseconds: 30_000) }
        try cluster.fireAllTimers()
        #expect(try cluster.status("a") == .cancelled)
    }
}
