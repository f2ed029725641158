import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Trying a step again")
struct RetryTests {
    @Test("what may pass gives its slot back, waits out its pause and comes with the next attempt")
    func course() throws {
        var cluster = try Cluster.withWaiting(slots: 1)
        try cluster.submit("a")
        try cluster.submit("b")
        try cluster.start("a", steps: [0])
        #expect(try cluster.retry("a", after: 5_000).eventNames == ["agent_failed"])
        #expect(try cluster.park("a").assigned == ["b"])
        #expect(cluster.state.nextTimer?.microseconds == cluster.time + 5_000_000)
        try cluster.run("b")
        cluster.pass(milliseconds: 4_999)
        #expect(try cluster.fireTimers().outcome == .done(count: 0))
        #expect(try cluster.status("a") == .pending && cluster.state.freeSlots == 1)
        cluster.pass(milliseconds: 1)
        #expect(try cluster.fireTimers().assigned == ["a"])
        #expect(try cluster.task("a").record.attempt == 2 && cluster.state.readySteps(of: key("a")) == [0])
        try cluster.run("a")
        #expect(cluster.state.executions(of: key("a")).map(\.status) == [.interrupted, .completed])
    }

    @Test("what runs beside it ends first; a pause that is over by then costs no more time")
    func besides() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a") {
            $0.steps = TaskSpec.steps(2)
            $0.steps[1].needs = []
        }
        try cluster.start("a", steps: [0, 1])
        try cluster.retry("a", after: 1_000)
        #expect(try cluster.park("a").rejection == .wrongState(.executing))
        cluster.pass(milliseconds: 1_000)
        #expect(try cluster.fireTimers().outcome == .done(count: 1))
        #expect(try cluster.status("a") == .executing)
        try cluster.complete("a", step: 1, result: "kept")
        #expect(try cluster.park("a").assigned == ["a"])
        #expect(cluster.state.readySteps(of: key("a")) == [0])
        #expect(cluster.state.steps(of: key("a"))[1].status == .completed)
    }

    @Test("in its attempt the step is over: it neither fails twice nor succeeds after all")
    func once() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a")
        try cluster.retry("a")
        #expect(try cluster.retry("a").rejection == .stepAlreadyCompleted)
        #expect(try cluster.complete("a", result: "late").rejection == .stepAlreadyCompleted)
        #expect(try cluster.start("a", steps: [0]).rejection == .stepAlreadyCompleted)
        #expect(try cluster.task("a").record.costMicroUsd == 10)
    }

    @Test("the last attempt is not followed by another")
    func bounded() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a") { $0.maxAttempts = 2 }
        #expect(cluster.state.hasAttemptsLeft(key("a")))
        try cluster.retry("a")
        try cluster.park("a")
        cluster.pass(milliseconds: 1_000)
        try cluster.fireTimers()
        #expect(!cluster.state.hasAttemptsLeft(key("a")))
        #expect(try cluster.retry("a").rejection == .noAttemptsLeft)
        #expect(try cluster.complete("a", outcome: .failed, finish: .failed).eventNames.last == "task_failed")
    }

    @Test("a step that is tried again does not end its task")
    func noEnd() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a")
        #expect(try cluster.complete("a", outcome: .retry, finish: .failed).rejection == .invalid(field: "finish"))
    }

    @Test("a pause is at most a day")
    func longestPause() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a")
        try cluster.retry("a", after: .max)
        #expect(cluster.state.nextTimer?.microseconds == cluster.time + 24 * 60 * 60 * 1_000_000)
    }

    @Test("the death of its node neither shortens the pause nor takes a second attempt")
    func nodeDeath() throws {
        var cluster = try Cluster.withWaiting(nodes: 2)
        try cluster.submit("a")
        try cluster.retry("a")
        let node = try #require(try cluster.node(of: "a"))
        #expect(try cluster.leave(node).assigned.isEmpty)
        cluster.pass(milliseconds: 1_000)
        #expect(try cluster.fireTimers().assigned == ["a"])
        #expect(try cluster.task("a").record.attempt == 2)
    }
}
