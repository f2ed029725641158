import ClusterState
import SwiftProtobuf
import Testing

@Suite("What the state reports about workers")
struct BacklogTests {
    private func oldest(in cluster: Cluster) -> UInt64? { cluster.state.oldestJobWall(tenant: "default", queue: "q") }

    @Test("the oldest step is found behind a more urgent one")
    func priorities() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("old") { $0.priority = 10 }
        let since = try #require(oldest(in: cluster))
        cluster.pass(milliseconds: 10)
        try cluster.submitToWorkers("urgent") { $0.priority = 1 }
        #expect(oldest(in: cluster) == since)
        #expect(cluster.state.oldestJobWall(tenant: "default", queue: "p") == nil)
        #expect(try cluster.lease().taskID == "urgent")
        #expect(try cluster.lease().taskID == "old")
        #expect(oldest(in: cluster) == nil)
    }

    @Test("a backoff does not count as waiting")
    func backoff() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        let submitted = try #require(oldest(in: cluster))
        let lease = try cluster.lease()
        try cluster.report(lease, .retry) { $0.retryMilliseconds = 5_000 }
        #expect(oldest(in: cluster) == nil)
        cluster.pass(milliseconds: 5_000)
        try cluster.fireTimers()
        let resumed = try #require(oldest(in: cluster))
        #expect(resumed >= submitted + 5_000_000)
    }

    @Test("an attempt is reported even if its journal is dropped, and the dropped rows are counted")
    func droppedJournal() throws {
        var cluster = try Cluster.withJournal(settings: .with { $0.admissionLimitBytes = 200_000 })
        for (id, dropped) in [("a", 0), ("b", 6)] {
            try cluster.submitToWorkers(id)
            let lease = try cluster.lease()
            for number in 0..<5 { try cluster.save("c\(number)", String(repeating: id, count: 4_000), by: lease) }
            let applied = try cluster.report(lease) { $0.finish = .completed }
            #expect(applied.journal.droppedRows == dropped)
            #expect(applied.journal.endedAttempts.map(\.outcome) == [.attemptCompleted])
        }
    }
}
