import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Waiting without a node")
struct ParkingTests {
    /// One task waits for its next attempt, the other for approval.
    func waiting() throws -> Cluster {
        var cluster = try Cluster.withWaiting()
        for id in ["retried", "unapproved"] {
            try cluster.submit(id) {
                $0.steps[0].requiresApproval = id == "unapproved"
                $0.deadlineMilliseconds = 60_000
            }
            try cluster.start(id)
        }
        try cluster.retry("retried", after: 90_000)
        for id in ["retried", "unapproved"] { #expect(try cluster.park(id).rejection == nil) }
        return cluster
    }

    @Test("it holds no slot, and whoever had it has it no more")
    func noSlot() throws {
        var cluster = try waiting()
        #expect(try cluster.status("retried") == .pending && cluster.status("unapproved") == .waitingApproval)
        #expect(cluster.state.freeSlots == 4 && cluster.state.counts.queued == 0)
        for id in ["retried", "unapproved"] {
            let record = try cluster.task(id).record
            #expect(try cluster.finish(id, .failed).rejection == .fenced(current: Epoch(record.epoch)))
            #expect(try cluster.execute(id).rejection == .wrongState(record.status))
        }
    }

    @Test("it is cancelled at once")
    func cancelled() throws {
        var cluster = try waiting()
        for id in ["retried", "unapproved"] { #expect(try cluster.cancel(id).eventNames == ["task_cancelled"]) }
        #expect(cluster.state.nextTimer == nil && cluster.state.reservedBytes == 0)
        #expect(try cluster.decide("unapproved", true).rejection == .wrongState(.cancelled))
    }

    @Test("its deadline ends it")
    func deadline() throws {
        var cluster = try waiting()
        cluster.pass(milliseconds: 60_000)
        #expect(try cluster.fireTimers().eventNames == ["task_failed", "task_failed"])
        #expect(try cluster.task("unapproved").record.failure.reason == .deadline)
        #expect(cluster.state.nextTimer == nil)
    }

    @Test("a task that waits for nothing is not parked")
    func nothingToWaitFor() throws {
        var cluster = try Cluster.withWaiting()
        try cluster.submit("a")
        #expect(try cluster.park("a").rejection == .wrongState(.assigned))
        try cluster.start("a", steps: [0])
        #expect(try cluster.park("a").rejection == .wrongState(.executing))
        try cluster.complete("a", outcome: .failed)
        #expect(try cluster.park("a").rejection == .invalid(field: "task_id"))
        #expect(try cluster.status("a") == .executing)
    }

    @Test("before version 6 a task has a node until it ends")
    func tooEarly() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.waitingSince - 1)
        try cluster.submit("a")
        let refusal = Rejection.invalid(field: "machine_version")
        #expect(try cluster.retry("a").rejection == refusal)
        #expect(try cluster.park("a").rejection == refusal)
        #expect(try cluster.decide("a", true).rejection == refusal)
        let unapproved = try cluster.submit("b") { $0.steps[0].requiresApproval = true }
        #expect(unapproved.rejection == .invalid(field: "steps.requires_approval"))
        #expect(try cluster.status("a") == .assigned)
    }
}
