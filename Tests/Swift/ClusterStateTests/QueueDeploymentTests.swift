import ClusterState
import SwiftProtobuf
import Testing

@Suite("Deployments of a queue")
struct QueueDeploymentTests {
    private func backlog(withEarlyCanary isEarly: Bool) throws -> Cluster {
        var cluster = try Cluster.withVersions()
        try cluster.request(.deploying("v1"))
        if isEarly { try cluster.request(.deploying("v2", percent: 25)) }
        for number in 0..<200 { try cluster.submitToWorkers("task_\(number)") }
        try cluster.request(.deploying("v2", percent: 25))
        try cluster.fireAllTimers()
        return cluster
    }

    @Test("a canary gets the same tasks, whether they were submitted before it or after")
    func share() throws {
        var early = try backlog(withEarlyCanary: true)
        var late = try backlog(withEarlyCanary: false)
        let ids = try early.drain(version: "v2")
        #expect(try (35...65).contains(ids.count) && late.drain(version: "v2") == ids)
        #expect(try late.claim(version: "") == nil && late.claim(version: "v3") == nil)
    }

    @Test("unclaimed steps follow the next deployment at once", arguments: ["v1", "v2", "v3", ""])
    func following(version: String) throws {
        var cluster = try backlog(withEarlyCanary: true)
        try cluster.request(.deploying(version))
        #expect(cluster.versionCounts == [version: .init(queued: 200)] && !cluster.state.isReviewing)
    }

    @Test("a rollback ends the canary, and then returns to the previous version")
    func rollback() throws {
        var cluster = try Cluster.withVersions()
        #expect(try cluster.request(.deploying("v1", percent: 10)).rejection == .stale)
        for version in ["v1", "v2", "v2"] { try cluster.request(.deploying(version)) }
        try cluster.request(.deploying("v3", percent: 10))
        for version in ["v2", "v1"] {
            #expect(try cluster.request(.deploying(version, isRollback: true)).rejection == nil)
            #expect(try cluster.request(.deploying(version, isRollback: true)).rejection == .stale)
        }
    }

    @Test("users take turns by priority within a version, whatever the workers of another version claim")
    func turns() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("old")
        var old = try cluster.lease(version: "v1")
        try cluster.request(.deploying("v2"))
        for user in ["alice", "bob"] {
            for priority: UInt32 in [9, 1] {
                try cluster.submitToWorkers("\(user)\(priority)") { spec in
                    spec.createdBy = user
                    spec.priority = priority
                }
            }
        }
        for expected in ["alice1", "bob1", "alice9", "bob9"] {
            #expect(try cluster.lease(version: "v2").taskID == expected)
            try cluster.report(old, .retry) { $0.sparesAttempt = true }
            old = try cluster.lease(version: "v1")
        }
    }
}
