import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@testable import ClusterState

@Suite("Which worker gets a step, and for how long")
struct LeaseTests {
    @Test("a claim takes only the steps of its agents, the oldest first")
    func agents() throws {
        var cluster = try Cluster.withJournal()
        for (id, agent) in [("a", "new"), ("b", "other"), ("c", "old")] {
            try cluster.submitToWorkers(id) { $0.steps[0].agent = agent }
            cluster.pass(milliseconds: 1)
        }
        try cluster.restart()
        #expect(try cluster.claim { $0.agents = ["old", "other"] }?.taskID == "b")
        #expect(try cluster.claim { $0.agents = ["old", "other"] }?.taskID == "c")
        #expect(try cluster.claim { $0.agents = ["old", "other"] } == nil)
        #expect(try cluster.claim()?.taskID == "a")
    }

    @Test("a worker of protocol 1 is not given a step with a stored error, also after an approval")
    func protocols() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a")
        var lease = try cluster.lease()
        try cluster.save("plain", .value, call: "f()", by: lease)
        try cluster.expire(lease)
        try cluster.expire(try #require(try cluster.claim()))
        lease = try cluster.lease()
        try cluster.save("card", .error, by: lease)
        try cluster.expire(lease)
        #expect(try cluster.claim() == nil)
        try cluster.requestApproval("ship", by: try cluster.lease())
        try cluster.decide("a", true)
        #expect(try cluster.claim() == nil && cluster.lease().taskID == "a")
    }

    @Test("a claim of protocol 1 stops at 1 MiB, but always takes one step")
    func claimBytes() throws {
        var cluster = try Cluster.withJournal()
        for id in ["a", "b", "c"] { try cluster.submitToWorkers(id) }
        for lease in [try cluster.lease(), try cluster.lease(), try cluster.lease()] {
            for name in ["x", "y"] { try cluster.save(name, String(repeating: name, count: 600_000), by: lease) }
            try cluster.expire(lease)
        }
        let digests = (1...3).map { Data(repeating: UInt8($0), count: 32) }
        _ = try cluster.claim { $0.leaseSha256 = digests }
        #expect(cluster.state.jobCounts(tenant: "default", queue: "q").running == 1)
        _ = try cluster.claim { ($0.leaseSha256, $0.isProtocolTwo) = (digests, true) }
        #expect(cluster.state.jobCounts(tenant: "default", queue: "q").running == 3)
    }

    @Test("each expiry doubles the next lease, up to a minute")
    func lengthening() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a")
        var timeouts: [UInt32] = []
        for number in 1...7 {
            let lease = try cluster.lease()
            timeouts.append(try cluster.task("a").record.jobs[0].lease.timeoutMilliseconds)
            try cluster.save("c\(number)", "1", by: lease)
            try cluster.expire(lease)
        }
        #expect(timeouts == [3_000, 6_000, 12_000, 24_000, 48_000, 60_000, 60_000])
    }

    @Test("attempts count every claim, in events, the history and the dead letter")
    func attempts() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a")
        try cluster.requestApproval("pay", by: try cluster.lease())
        try cluster.decide("a", true)
        try cluster.expire(try cluster.lease())
        #expect(try cluster.report(try cluster.lease(), .retry).events.map(\.record.attempt) == [3])
        try cluster.report(try cluster.lease(), .failed) {
            $0.finish = .failed
            $0.finish.failure = Failure(.maxAttempts)
        }
        #expect(cluster.state.deadLetter(key("a"))?.record.attempts == 4)
        #expect(cluster.history(of: "a") == [.attemptWaiting, .approved, .attemptLost, .attemptFailed, .attemptFailed])
        #expect(cluster.state.notes(of: key("a")).map(\.attempt) == [1, 1, 2, 3, 4])
    }

    @Test("parallel model calls reserve no more than the budget, and a node's death frees its reservations")
    func budget() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a") { $0.budgetMicroUsd = 25 }
        let lease = try cluster.lease()
        func reserve(_ id: UInt64, _ amount: UInt64) throws -> Outcome {
            var command = BudgetReserved()
            (command.holder, command.id, command.microUsd, command.timeoutMilliseconds) = (lease, id, amount, 60_000)
            return try cluster.request(.budgetReserved(command)).outcome
        }
        #expect(
            try [reserve(1, 10), reserve(2, 10), reserve(3, 10)] == [
                .done(count: 1), .done(count: 1), .rejected(.stale),
            ])
        try cluster.request(
            .usageReported(
                .with { ($0.taskID, $0.isCurrent, $0.reservation, $0.usage.costMicroUsd) = ("a", true, 1, 4) }))
        #expect(try reserve(3, 10) == .done(count: 1) && !cluster.task("a").record.jobs[0].lease.isOverBudget)
        #expect(try reserve(4, 22) == .done(count: 0) && cluster.task("a").record.jobs[0].lease.isOverBudget)
        #expect(try cluster.state.reservedBudget(of: cluster.task("a").record) == 20)
        try cluster.join(1, boot: 2, version: ClusterState.journalSince)
        #expect(try cluster.state.reservedBudget(of: cluster.task("a").record) == 0)
    }
}
