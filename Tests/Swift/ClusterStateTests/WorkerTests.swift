import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@Suite("Steps that workers run")
struct WorkerTests {
    private func claimed(_ change: (inout TaskSpec) -> Void = { _ in }) throws -> (Cluster, StepHolder) {
        var cluster = try Cluster.withWorkers()
        try cluster.submit("a") {
            $0.steps[0].queue = "q"
            change(&$0)
        }
        let lease = try cluster.claim()
        return (cluster, try #require(lease))
    }

    @Test("a worker's task needs no slot and no node, from its submission to its end")
    func withoutNode() throws {
        var cluster = try Cluster.withWorkers(slots: 0)
        #expect(try cluster.submit("a") { $0.steps[0].queue = "q" }.assignments.isEmpty)
        #expect(
            try cluster.status("a") == .pending && cluster.state.jobCounts(tenant: "default", queue: "q").waiting == 1)
        #expect(try cluster.claim("other") == nil)
        let lease = try #require(try cluster.claim())
        #expect(try cluster.status("a") == .executing && cluster.claim() == nil)
        try cluster.leave(1)
        try cluster.join(1, boot: 2, slots: 0, version: ClusterState.workersSince)
        try cluster.restart()
        let end = try cluster.propose(
            .jobReported(
                .with {
                    ($0.leaseSha256, $0.report.taskID, $0.report.outcomeCode, $0.report.finish) = (
                        lease.leaseSha256, "a", .completed, .completed
                    )
                }))
        #expect(end.eventNames == ["agent_completed", "task_completed"] && end.assignments.isEmpty)
        #expect(try cluster.task("a").record.attempt == 1 && cluster.state.totals.nodeDeaths == 0)
    }

    @Test("a result is rejected unless it was built from all of its step's usage")
    func staleUsage() throws {
        var cluster = try Cluster(nodes: 2, slots: 4, settings: Settings(), version: ClusterState.checkedUsageSince)
        try cluster.submit("a") { $0.steps[0].queue = "q" }
        let lease = try #require(try cluster.claim())
        var result = JobReported()
        result.leaseSha256 = lease.leaseSha256
        result.report.taskID = "a"
        result.report.outcomeCode = .completed
        result.report.finish = .completed
        result.expectedUsage = StepUsage()

        var checkpoint = CheckpointSaved()
        checkpoint.holder = lease
        checkpoint.name = "answer"
        checkpoint.value = Payload(bytes: "1".utf8)
        checkpoint.usage.costMicroUsd = 7
        #expect(try cluster.request(.checkpointSaved(checkpoint)).rejection == nil)

        #expect(try cluster.request(.jobReported(result)).rejection == .invalid(field: "expected_usage"))
        #expect(try cluster.status("a") == .executing)
        result.expectedUsage.costMicroUsd = 7
        #expect(try cluster.request(.jobReported(result)).rejection == nil)
        #expect(try cluster.status("a") == .completed)
    }

    @Test("an expired lease is fenced, and the next one finds the first value of each checkpoint")
    func fencing() throws {
        var (cluster, first) = try claimed()
        #expect(try cluster.save("c", "1", by: first).outcome == .done(count: 1))
        #expect(try cluster.expire(first, term: Term(9)).rejection == .stale)
        #expect(try cluster.expire(first).outcome == .done(count: 1) && cluster.status("a") == .pending)
        let second = try #require(try cluster.claim())
        #expect(try cluster.save("d", "late", by: first).rejection == .fenced(current: Epoch(0)))
        #expect(try cluster.report(first).rejection == .fenced(current: Epoch(0)))
        #expect(try cluster.save("c", "2", by: second).outcome == .done(count: 0))
        try cluster.restart()
        #expect(try cluster.checkpoint("c", of: "a") == "1" && cluster.checkpoint("d", of: "a") == nil)
        try cluster.report(second) { $0.finish = .completed }
        #expect(try cluster.status("a") == .completed && cluster.checkpoint("c", of: "a") == nil)
        #expect(cluster.state.totals.nodeDeaths == 0)
    }

    @Test(
        "a step that kills its workers fails after nine in a row, but not while it makes progress",
        arguments: [true, false])
    func poison(makesProgress: Bool) throws {
        var (cluster, lease) = try claimed()
        var losses = 0
        while losses < 20 {
            if makesProgress { try cluster.save("c\(losses)", "1", by: lease) }
            try cluster.expire(lease)
            losses += 1
            guard let next = try cluster.claim() else { break }
            lease = next
        }
        #expect(losses == (makesProgress ? 20 : 9))
        #expect(cluster.state.steps(of: key("a"))[0].record?.failure.reason == (makesProgress ? nil : .maxAttempts))
    }

    @Test("failures back off and count against max_attempts; releases do not")
    func retries() throws {
        var (cluster, lease) = try claimed { $0.maxAttempts = 2 }
        try cluster.report(lease, .retry) { $0.sparesAttempt = true }
        lease = try #require(try cluster.claim())
        #expect(try cluster.report(lease, .retry) { $0.retryMilliseconds = 500 }.eventNames == ["agent_failed"])
        #expect(try cluster.claim() == nil && cluster.state.jobCounts(tenant: "default", queue: "q").delayed == 1)
        cluster.pass(milliseconds: 500)
        try cluster.fireTimers()
        lease = try #require(try cluster.claim())
        #expect(try cluster.report(lease, .retry).rejection == .noAttemptsLeft)
    }

    @Test("cancellation and the deadline end the lease at once", arguments: [true, false])
    func ending(isCancelled: Bool) throws {
        var (cluster, lease) = try claimed { $0.deadlineMilliseconds = 1_000 }
        try cluster.save("c", "1", by: lease)
        cluster.pass(milliseconds: 1_000)
        if isCancelled { try cluster.cancel("a") } else { try cluster.fireTimers() }
        #expect(try cluster.status("a") == (isCancelled ? .cancelled : .failed))
        #expect(
            try cluster.report(lease).rejection == .fenced(current: Epoch(0)) && cluster.checkpoint("c", of: "a") == nil
        )
    }

    @Test("a worker requests an approval and cannot grant it; a decision about another request is refused")
    func approvals() throws {
        var (cluster, lease) = try claimed()
        try cluster.save("pay", "a checkpoint of the same name", by: lease)
        #expect(try cluster.requestApproval("pay", by: lease).eventNames == ["approval_required"])
        #expect(try cluster.status("a") == .waitingApproval && cluster.claim() == nil)
        #expect(cluster.state.checkpoint("pay", of: key("a"), step: 0, isApproval: true)?.approvedBy == "")
        let other = StepDecided.with {
            ($0.taskID, $0.stepID, $0.isApproved, $0.decidedBy, $0.request) = ("a", "s0", true, "olga", "refund")
        }
        #expect(try cluster.request(.stepDecided(other)).rejection == .stale)
        #expect(try cluster.decide("a", true).assignments.isEmpty)
        #expect(cluster.state.checkpoint("pay", of: key("a"), step: 0, isApproval: true)?.approvedBy == "olga")
        try cluster.requestApproval("pay", by: try #require(try cluster.claim()))
        #expect(cluster.state.checkpoint("pay", of: key("a"), step: 0, isApproval: true)?.approvedBy == "")
        var repeated = other
        repeated.request = "pay"
        #expect(try cluster.request(.stepDecided(repeated)).rejection == .stale, "the first request is not the second")
        #expect(try cluster.task("a").record.approval(ofStep: 0)?.requestID == "pay#2")
        #expect(try cluster.decide("a", false).assigned == ["a"], "a node ends the task")
        #expect(cluster.state.steps(of: key("a"))[0].record?.failure.reason == .rejected)
    }

    @Test("a worker keeps its step when the node dies that runs another step of the task")
    func besideNode() throws {
        var (cluster, lease) = try claimed {
            $0.steps = TaskSpec.steps(2)
            ($0.steps[0].queue, $0.steps[1].needs) = ("q", [])
        }
        let node = try #require(try cluster.node(of: "a"))
        try cluster.leave(node)
        #expect(try cluster.task("a").record.attempt == 2 && cluster.node(of: "a") == 3 - node)
        #expect(
            try cluster.propose(.checkpointSaved(.with { ($0.holder, $0.name) = (lease, "c") })).outcome
                == .done(count: 1))
        #expect(cluster.state.executions(of: key("a")).map(\.status) == [.running, .interrupted, .running])
    }

    @Test("claims take the most urgent step first, then the oldest")
    func order() throws {
        var cluster = try Cluster.withWorkers()
        for (id, priority): (String, UInt32) in [("c", 5), ("b", 5), ("a", 1)] {
            cluster.pass(milliseconds: 1)
            try cluster.submit(id) { ($0.steps[0].queue, $0.priority) = ("q", priority) }
        }
        #expect(try (0..<3).map { _ in try cluster.claim()?.taskID } == ["a", "c", "b"])
    }

    @Test("a task keeps its concurrency key while it waits for an approval or a retry")
    func concurrencyKey() throws {
        var cluster = try Cluster.withWorkers()
        for id in ["a", "b", "c"] {
            try cluster.submit(id) { ($0.concurrencyKey, $0.concurrencyLimit) = (id == "c" ? "other" : "k", 1) }
        }
        #expect(try ["a", "b", "c"].map(cluster.status) == [.executing, .pending, .executing])
        try cluster.retry("a")
        try cluster.park("a")
        #expect(try cluster.task("b").record.awaitedPermit == "key:k")
        #expect(try cluster.cancel("a").assigned == ["b"])
    }

    @Test("nothing of it is accepted before its version")
    func version() throws {
        var cluster = try Cluster(nodes: 1, version: ClusterState.workersSince - 1)
        #expect(try cluster.submit("a") { $0.steps[0].queue = "q" }.rejection == .invalid(field: "machine_version"))
        #expect(
            try cluster.submit("a") { ($0.concurrencyKey, $0.concurrencyLimit) = ("k", 1) }.rejection
                == .invalid(field: "machine_version"))
    }

    @Test(
        "random plans of node and worker steps all end, within their concurrency limits", arguments: Fuzz.seeds(1...12))
    func liveness(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var cluster = try Cluster.withWorkers(slots: 2, settings: .with { $0.tasksPerUser = UInt32(seed % 3 * 2) })
        let ids = (0..<12).map { "t\($0)" }
        for id in ids {
            try cluster.submit(id) { spec in
                spec.steps = TaskSpec.steps(1 + random.below(4))
                for ordinal in spec.steps.indices {
                    spec.steps[ordinal].queue = random.chance(60) ? "q" : ""
                    spec.steps[ordinal].requiresApproval = random.chance(15)
                    spec.steps[ordinal].needs = (0..<UInt32(ordinal)).filter { _ in random.chance(50) }
                }
                if random.chance(50) { (spec.concurrencyKey, spec.concurrencyLimit) = ("k", 2) }
            }
        }
        var leases: [StepHolder] = []
        var boot: UInt64 = 1
        for round in 0..<3_000 where try !ids.allSatisfy({ try cluster.status($0).isTerminal }) {
            let id = ids[random.below(ids.count)]
            switch random.below(10) {
            case 0, 1: leases += [try cluster.claim()].compactMap(\.self)
            case 2, 3: if !leases.isEmpty { try end(leases.remove(at: random.below(leases.count)), &cluster, &random) }
            case 4:
                let awaited = try cluster.task(id).record.approvals.first { $0.code == .awaited }
                if let awaited { try cluster.decide(id, step: "s\(awaited.step)", random.chance(80)) }
            case 5:
                cluster.pass(milliseconds: 400)
                try cluster.fireAllTimers()
            case 6 where random.chance(10):
                boot += 1
                try cluster.join(2, boot: boot, slots: 2, version: ClusterState.workersSince)
            default: try execute(id, &cluster, &random)
            }
            Invariants.check(cluster.state, "seed \(seed), round \(round)")
            let started = try ids.map { try cluster.task($0) }.filter {
                $0.record.startedWall != 0 && !$0.status.isTerminal
            }
            try #require(started.count { $0.spec.concurrencyKey == "k" } <= 2)
        }
        #expect(try ids.filter { try !cluster.status($0).isTerminal } == [])
    }

    private func end(_ lease: StepHolder, _ cluster: inout Cluster, _ random: inout SeededGenerator) throws {
        switch random.below(10) {
        case 0: try cluster.expire(lease)
        case 1: try cluster.requestApproval("go", by: lease)
        case 2: try cluster.report(lease, .retry) { ($0.sparesAttempt, $0.retryMilliseconds) = (true, 300) }
        case 3: try cluster.report(lease, .failed)
        default: try cluster.report(lease) { if random.chance(50) { $0.finish = .completed } }
        }
    }

    /// One move of an executor.
    private func execute(_ id: String, _ cluster: inout Cluster, _ random: inout SeededGenerator) throws {
        guard try cluster.task(id).assignment != nil else { return }
        let (steps, ready) = (cluster.state.steps(of: key(id)), cluster.state.readySteps(of: key(id)))
        let open = steps.filter { $0.status?.isSettled != true }
        let applied: Applied
        if let doomed = open.first(where: {
            $0.plan.needs.contains { [.failed, .skipped].contains(steps[Int($0)].status) }
        }) {
            applied = try cluster.complete(id, step: doomed.ordinal, outcome: .skipped)
        } else if !ready.isEmpty {
            applied = try cluster.start(id, steps: ready)
        } else if let running = open.first(where: { $0.status == .running && $0.plan.queue.isEmpty }) {
            let mayRetry = cluster.state.hasAttemptsLeft(key(id)) && random.chance(20)
            applied =
                try mayRetry ? cluster.retry(id, step: running.ordinal) : cluster.complete(id, step: running.ordinal)
        } else {
            applied = try open.isEmpty ? cluster.finish(id, .failed) : cluster.park(id)
        }
        #expect(applied.rejection == nil)
    }
}
