import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import Testing

@Suite("Users who share a cluster")
struct SharingTests {
    private func makeCluster(budget: UInt64 = 0, limits: Limits = .version1) throws -> Cluster {
        try Cluster(
            nodes: 1, slots: 1, settings: .with { $0.admissionLimitBytes = budget }, limits: limits,
            version: ClusterState.teamsSince)
    }

    @Test("100,000 waiting plans fit below the point where shares begin, and only running steps reserve")
    func reservations() throws {
        var cluster = try makeCluster()
        try cluster.submit("a") { spec in
            spec.steps = TaskSpec.steps(64)
            for step in spec.steps.indices { spec.steps[step].queue = "q" }
        }
        #expect(cluster.state.admittedBytes * 100_000 < cluster.state.settings.admissionLimitBytes / 5 * 4)
        let lease = try cluster.lease()
        #expect(cluster.state.reservedBytes == 64 << 10)
        try cluster.expire(lease)
        #expect(cluster.state.reservedBytes == 0)
    }

    @Test("each user who floods leaves room for the next, and the backlog still runs")
    func shares() throws {
        var cluster = try makeCluster(budget: 2 << 20)
        var used: [UInt64] = []
        for user in ["ann", "bob", "cem"] {
            for number in 0..<100 {
                try cluster.submit("\(user)\(number)") { spec in
                    spec.createdBy = user
                    spec.description_p = String(repeating: "x", count: 20_000)
                    spec.steps[0].queue = "q"
                    spec.resultLimitBytes = 100
                }
            }
            used.append(cluster.state.admittedBytes * 100 / (2 << 20))
        }
        #expect(zip(used, [80, 90, 95]).allSatisfy { ($1...$1 + 1).contains($0) }, "\(used)")
        try cluster.submit("small") { $0.createdBy = "dora" }
        #expect(try cluster.status("small") == .executing)
        #expect(try cluster.claim() != nil)
    }

    @Test("the leases and checkpoints of one user stop no other")
    func runningWork() throws {
        var cluster = try makeCluster(budget: 1 << 20)
        for number in 0..<20 { try cluster.submitToWorkers("t\(number)") }
        let lease = try cluster.lease()
        while try cluster.claim() != nil {}
        #expect(cluster.state.jobCounts(tenant: "default", queue: "q").running == 13)
        #expect(cluster.state.jobClasses(tenant: "default", queue: "q").isEmpty)
        while cluster.state.pinnedBytes <= 1 << 20 {
            try #require(
                cluster.save("c\(cluster.state.index)", String(repeating: "x", count: 3_000), by: lease).rejection
                    == nil)
        }
        #expect(try cluster.submit("more").rejection != nil)
        try cluster.submitToWorkers("other") { $0.createdBy = "bob" }
        #expect(try cluster.claim()?.taskID == "other")
        try cluster.submit("small") { $0.createdBy = "cem" }
        #expect(try cluster.status("small") == .executing)
    }

    @Test("the upgrade applies earlier revocations, and gives waiting steps their agent")
    func upgrade() throws {
        var cluster = try Cluster.withWorkers(nodes: 1)
        try cluster.request(.defining("kept", queue: "q"))
        for (id, agent) in [("ann", "kept"), ("bob", "kept"), ("cem", "deleted")] {
            try cluster.submitToWorkers(id) { spec in
                spec.createdBy = id
                spec.steps[0].agent = agent
            }
        }
        try cluster.request(cluster.state.putting("ann") { $0.isDisabled = true })
        try cluster.join(1, version: ClusterState.teamsSince)
        try cluster.propose(.setMachineVersion(.with { $0.version = ClusterState.teamsSince }))
        #expect(try cluster.task("ann").record.revocation == "the user ann was disabled")
        #expect(cluster.state.steps(of: key("cem")).first?.status == .failed)
        #expect(try cluster.claim { $0.agents = ["other"] } == nil)
        #expect(try cluster.claim { $0.agents = ["kept"] }?.taskID == "bob")
        Invariants.check(cluster.state, "upgraded")
    }

    @Test("users take turns across agents and priorities")
    func turns() throws {
        var cluster = try makeCluster()
        for (id, priority) in [("a1", 2), ("a2", 2), ("a3", 1), ("b1", 9), ("b2", 9), ("c1", 5)] {
            try cluster.submitToWorkers(id) { spec in
                spec.createdBy = String(id.prefix(1))
                spec.steps[0].agent = spec.createdBy
                spec.priority = UInt32(priority)
            }
        }
        var order: [String] = []
        while let lease = try cluster.claim() {
            order.append(lease.taskID)
            try cluster.restart()
        }
        #expect(order == ["a3", "b1", "c1", "a1", "b2", "a2"])
    }

    @Test("a backlog of urgent tasks leaves another user one slot")
    func urgentBacklog() throws {
        var cluster = try Cluster(nodes: 1, slots: 3, version: ClusterState.teamsSince)
        for number in 0..<6 { try cluster.submit("urgent\(number)") { $0.priority = 1 } }
        for id in ["first", "second"] { try cluster.submit(id) { $0.createdBy = "bob" } }
        try cluster.run("urgent0")
        try cluster.run("urgent1")
        #expect(try ["first", "urgent3", "second"].map(cluster.status) == [.executing, .executing, .pending])
    }

    @Test("from half of the limit for documents, only users with few may add more")
    func documents() throws {
        var limits = Limits.version1
        limits.liveDocumentBytes = 100_000
        var cluster = try makeCluster(limits: limits)
        var exceeds: [Bool] = []
        for (id, user, bytes) in [("1", "ann", 30_000), ("2", "ann", 30_000), ("3", "bob", 100)] {
            var change = DocumentChange()
            change.collection = user
            change.id = id
            change.record.body = Data(count: bytes)
            try cluster.request(.documentsChanged(.with { $0.changes = [change] }))
            exceeds.append(cluster.state.exceedsShare(with: cluster.state.documents("default", user)))
        }
        #expect(exceeds == [false, true, false])
    }

    @Test("a queue starts one second's steps at once, and then keeps its rate")
    func rate() throws {
        var cluster = try makeCluster()
        try cluster.request(.defining("agent", queue: "q"))
        try cluster.request(.limiting("q", to: 240))
        for number in 0..<10 { try cluster.submitToWorkers("t\(number)") }
        var running: [Int] = []
        for _ in 0..<5 {
            while try cluster.claim() != nil {}
            running.append(cluster.state.jobCounts(tenant: "default", queue: "q").running)
            try cluster.restart()
            cluster.pass(milliseconds: 125)
            try cluster.fireAllTimers()
        }
        #expect(running == [4, 4, 5, 5, 6])
    }

    @Test("no task of a disabled user starts ahead of the review, and all stay held until they are reassigned")
    func revocation() throws {
        var limits = Limits.version1
        limits.reviewedTasksPerEntry = 1
        var cluster = try makeCluster(limits: limits)
        try cluster.request(cluster.state.putting("ann"))
        for id in ["a", "b", "c"] { try cluster.submit(id) { $0.createdBy = "ann" } }
        try cluster.submitToWorkers("z") { $0.createdBy = "ann" }
        try cluster.request(cluster.state.putting("ann") { $0.isDisabled = true })
        #expect(cluster.state.isReviewing && cluster.state.counts[.executing] == 0)
        #expect(try cluster.claim() == nil)
        try cluster.request(cluster.state.putting("ann"))
        try cluster.fireAllTimers()
        #expect(cluster.state.revokedTaskCount == 4)
        Invariants.check(cluster.state, "held")
        var decision = HeldTasksDecided()
        decision.taskIds = ["a", "z", "unknown"]
        decision.user = "ann"
        #expect(try cluster.request(.heldTasksDecided(decision)).outcome == .done(count: 2))
        #expect(try cluster.status("a") == .executing)
        #expect(try cluster.claim()?.taskID == "z")
    }
}
