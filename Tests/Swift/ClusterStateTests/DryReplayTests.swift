import ClusterState
import SwiftProtobuf
import Testing

@Suite("Dry replays")
struct DryReplayTests {
    /// The task awaits an approval on v1, and its queue has used up its rate limit.
    private func requested(limits: Limits = .version1) throws -> (cluster: Cluster, id: UInt64) {
        var cluster = try Cluster.withVersions(limits: limits)
        try cluster.request(.limiting("q", to: 1))
        try cluster.submitToWorkers("a")
        try cluster.requestApproval("pay", by: try cluster.lease(version: "v1"))
        try cluster.request(.replaying("a", on: "v2"))
        return (cluster, cluster.state.revision.rawValue)
    }

    @Test("only a worker of the version that supports them gets one, and its lease changes nothing")
    func readOnly() throws {
        var (cluster, id) = try requested()
        let before = try cluster.task("a").record
        let queue = cluster.state.queue(tenant: "default", name: "q")
        #expect(
            try cluster.claim(version: "v1") == nil && cluster.claim(version: "v2", supportsDryReplay: false) == nil)
        let lease = try cluster.lease(version: "v2")
        try cluster.restart()
        let writes = try [
            cluster.save("c", "1", by: lease), cluster.report(lease), cluster.requestApproval("more", by: lease),
            cluster.request(.waiting("w", by: lease, milliseconds: 0)), cluster.request(.reserving(1, by: lease)),
            cluster.request(.spawning("child", .simple, by: lease)),
        ]
        #expect(writes.allSatisfy { $0.rejection == .fenced(current: Epoch(0)) })
        try cluster.request(.reporting(.matches, by: lease))
        try cluster.request(.reporting(.diverged, by: lease))
        #expect(cluster.state.replay(id)?.outcomeCode == .matches)
        #expect(try cluster.task("a").record == before && cluster.state.queue(tenant: "default", name: "q") == queue)
    }

    @Test("a released or lost replay is offered again, until it has lost too many workers")
    func losses() throws {
        var (cluster, id) = try requested()
        try cluster.request(.reporting(.undecided, by: try cluster.lease(version: "v2")))
        for _ in 0..<Limits.version1.replayLosses { try cluster.expire(try cluster.lease(version: "v2")) }
        #expect(try cluster.state.replay(id)?.outcomeCode == .failed && cluster.claim(version: "v2") == nil)
    }

    @Test("replays are limited in number, and an abandoned one expires with its lease")
    func expiry() throws {
        var limits = Limits()
        limits.replays = 1
        var (cluster, id) = try requested(limits: limits)
        _ = try cluster.lease(version: "v2")
        #expect(try cluster.request(.replaying("a", on: "v2")).rejection == .tooMany(limit: 1))
        cluster.pass(milliseconds: limits.replayMilliseconds)
        try cluster.fireAllTimers()
        #expect(cluster.state.replay(id) == nil && !cluster.state.hasLeasedJobs)
    }
}
