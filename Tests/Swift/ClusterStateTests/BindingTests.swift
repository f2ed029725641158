import ClusterState
import SwiftProtobuf
import Testing

@Suite("A started step keeps its version, prompt and model")
struct BindingTests {
    enum Interruption: CaseIterable {
        case wait, approval, retry, crash, hold
    }

    /// Ends the lease, and returns when the step is in its queue again.
    private func interrupt(_ lease: StepHolder, by interruption: Interruption, in cluster: inout Cluster) throws {
        switch interruption {
        case .wait:
            try cluster.request(.waiting("w", by: lease, milliseconds: 500))
            try cluster.request(.suspending(lease, for: ["w"]))
        case .approval: try cluster.requestApproval("pay", by: lease)
        case .retry: try cluster.report(lease, .retry) { $0.retryMilliseconds = 500 }
        case .crash: try cluster.expire(lease)
        case .hold:
            try cluster.request(cluster.state.putting("alice"))
            try cluster.request(cluster.state.putting("alice") { $0.isDisabled = true })
        }
        try cluster.restart()
        #expect(cluster.versionCounts == ["v1": interruption == .crash ? .init(queued: 1) : .init(waiting: 1)])
        var reassignment = HeldTasksDecided()
        reassignment.taskIds = [lease.taskID]
        reassignment.user = "olga"
        if interruption == .hold { try cluster.request(.heldTasksDecided(reassignment)) }
        if interruption == .approval { try cluster.decide(lease.taskID, true) }
        cluster.pass(milliseconds: 1_000)
        try cluster.fireAllTimers()
    }

    @Test("through each kind of interruption, and a snapshot", arguments: Interruption.allCases)
    func interruptions(interruption: Interruption) throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        let lease = try cluster.lease(version: "v1")
        try cluster.setPrompt("second")
        try cluster.request(.deploying("v2"))
        try interrupt(lease, by: interruption, in: &cluster)
        #expect(try cluster.claim(version: "v2") == nil && cluster.claim(version: "") == nil)
        let next = try cluster.lease(version: "v1")
        #expect(try cluster.prompt(of: "a") == "first" && cluster.versionCounts == ["v1": .init(running: 1)])
        try cluster.report(next)
        #expect(cluster.versionCounts.isEmpty)
    }

    @Test("a step that began without a version goes to any worker, also under a deployment")
    func unpinned() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        try cluster.expire(try cluster.lease(version: ""))
        try cluster.request(.deploying("v2"))
        for version in ["v1", "v2", ""] { try cluster.expire(try cluster.lease(version: version)) }
        #expect(cluster.versionCounts == ["": .init(queued: 1)])
    }

    @Test("only the children in the parent's queue start on its version")
    func children() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        let parent = try cluster.lease(version: "v1")
        try cluster.request(.deploying("v2"))
        var spec = try cluster.task("a").spec
        try cluster.request(.spawning("near", spec, by: parent))
        spec.steps[0].queue = "other"
        try cluster.request(.spawning("far", spec, by: parent))
        #expect(try cluster.drain(version: "v2").isEmpty && cluster.drain(version: "v1") == ["near"])
        #expect(try cluster.claim("other")?.taskID == "far")
    }

    @Test("a replaced prompt is stored once, until its last task leaves the state")
    func sharedPrompt() throws {
        var cluster = try Cluster.withVersions()
        for id in ["a", "b"] { try cluster.submitToWorkers(id) }
        _ = try cluster.drain(version: "")
        for prompt in ["second", "third"] { try cluster.setPrompt(prompt) }
        for id in ["a", "b"] {
            #expect(try cluster.prompt(of: id) == "first" && cluster.keptPrompts == 1)
            try cluster.cancel(id)
            try cluster.persistAll()
            cluster.pass(milliseconds: 600_000)
            try cluster.fireAllTimers()
        }
        #expect(cluster.keptPrompts == 0)
    }

    @Test("a step on a node keeps its prompt in its next attempt")
    func nodeStep() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submit("a")
        try cluster.retry("a")
        try cluster.park("a")
        try cluster.setPrompt("second")
        cluster.pass(milliseconds: 2_000)
        try cluster.fireAllTimers()
        #expect(try cluster.state.steps(of: key("a"))[0].attempt == 2 && cluster.prompt(of: "a") == "first")
    }

    @Test("steps from before the upgrade keep their prompt, also if it is edited before the review reaches them")
    func upgrade() throws {
        var limits = Limits()
        limits.reviewedTasksPerEntry = 1
        var cluster = try Cluster.withVersions(limits: limits, version: ClusterState.workerVersionsSince - 1)
        for id in ["a", "b"] { try cluster.submit(id) { $0.autoExecute = false } }
        try cluster.submitToWorkers("started")
        try cluster.requestApproval("pay", by: try cluster.lease())
        try cluster.submitToWorkers("unclaimed")
        #expect(try cluster.request(.deploying("v1")).rejection == .invalid(field: "machine_version"))
        #expect(try cluster.claim(version: "v1") == nil)
        try cluster.propose(.setMachineVersion(.with { $0.version = ClusterState.workerVersionsSince }))
        try cluster.setPrompt("second")
        #expect(try cluster.task("started").record.bindings.isEmpty)
        try cluster.request(.deploying("v1"))
        try cluster.fireAllTimers()
        #expect(cluster.versionCounts == ["": .init(waiting: 1), "v1": .init(queued: 1)])
        #expect(try cluster.prompt(of: "started") == "first" && cluster.prompt(of: "unclaimed") == "second")
    }

    @Test("a move needs an idle step, and unless it is forced an unchanged task")
    func move() throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        let lease = try cluster.lease(version: "v1")
        let seen = try cluster.task("a")
        #expect(try cluster.request(.moving(seen, to: "v2", isForced: true)).rejection == .stale)
        try cluster.expire(lease)
        #expect(try cluster.request(.moving(seen, to: "v2")).rejection == .stale)
        #expect(try cluster.request(.moving(seen, step: 1, to: "v2")).rejection == .unknownStep)
        #expect(try cluster.request(.moving(seen, to: "v2", isForced: true)).rejection == nil)
        try cluster.setPrompt("second")
        try cluster.request(.moving(try cluster.task("a"), to: "v3"))
        #expect(try cluster.claim(version: "v1") == nil && cluster.drain(version: "v3") == ["a"])
        #expect(try cluster.prompt(of: "a") == "first" && cluster.history(of: "a") == [.attemptLost, .moved, .moved])
    }
}
