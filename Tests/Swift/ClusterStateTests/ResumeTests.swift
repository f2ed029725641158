import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import TestSupport
import Testing

@Suite("Checkpoints beyond their step, and resuming")
struct ResumeTests {
    private func failed() throws -> Cluster {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a")
        let lease = try cluster.lease()
        for name in ["pay", "mail/inner", "mail", "archive"] { try cluster.save(name, "1", by: lease) }
        try cluster.fail(lease)
        return cluster
    }

    /// Evicts the task, and resumes it as a node does that has read it from PostgreSQL.
    private func resumeEvicted(_ cluster: inout Cluster, from: String = "") throws -> [[UInt8]] {
        let task = try cluster.task("a")
        let parts = try #require(try cluster.state.resumeParts(of: task))
        try cluster.persistAll()
        cluster.pass(milliseconds: 10 * 60_000)
        try cluster.fireAllTimers()
        #expect(cluster.state.task(key("a")) == nil && cluster.names(of: "a").isEmpty)
        try cluster.resume("a", from: from) { command in
            command.evidence = [
                .with { ($0.taskID, $0.status, $0.revision) = ("a", task.status, task.revision.rawValue) }
            ]
            command.archive.spec = task.spec
            command.archive.attempt = task.record.attempt
            command.archive.createdRevision = task.record.createdRevision
        }
        return parts
    }

    private func restore(_ parts: [[UInt8]], in cluster: inout Cluster) throws {
        for (number, part) in parts.enumerated() {
            var command = CheckpointsRestored()
            (command.taskID, command.attempt) = ("a", try cluster.task("a").record.attempt)
            (command.part, command.data, command.isLast) = (UInt32(number), Data(part), number == parts.count - 1)
            #expect(try cluster.claim { $0.isProtocolTwo = true } == nil)
            #expect(try cluster.request(.checkpointsRestored(command)).rejection == nil)
            #expect(try cluster.request(.checkpointsRestored(command)).rejection == .stale)
        }
    }

    @Test("a resume keeps the checkpoints and the run, and an execute keeps neither")
    func resuming() throws {
        var cluster = try failed()
        try cluster.persistAll()
        try cluster.restart()
        #expect(try cluster.resume("a").rejection == nil && cluster.resume("a").rejection == .wrongState(.pending))
        let lease = try cluster.lease()
        let record = try cluster.task("a").record
        #expect(record.runAttempt == 1 && record.jobs[0].claims == 2 && cluster.names(of: "a").count == 4)
        try cluster.fail(lease)
        try cluster.execute("a")
        #expect(try cluster.task("a").record.runAttempt == 3 && cluster.names(of: "a").isEmpty)
    }

    @Test("from discards a checkpoint, those inside it and the later ones", arguments: [false, true])
    func from(isEvicted: Bool) throws {
        var cluster = try failed()
        #expect(try cluster.resume("a", from: "typo").rejection == .invalid(field: "from"))
        if isEvicted {
            try restore(try resumeEvicted(&cluster, from: "mail"), in: &cluster)
        } else {
            try cluster.resume("a", from: "mail")
        }
        #expect(cluster.names(of: "a") == ["pay"] && cluster.state.notes(of: key("a")).last?.note.count == 3)
    }

    @Test("an evicted task gets its completed steps, its run and its checkpoints back, in several parts")
    func evicted() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submit("a") {
            $0.steps = TaskSpec.steps(2)
            ($0.steps[0].queue, $0.steps[1].queue, $0.steps[1].needs) = ("q", "q", [0])
        }
        try cluster.cancel("a")
        try cluster.execute("a")
        try cluster.report(try cluster.lease()) { $0.result = Payload(bytes: "fetched".utf8) }
        let lease = try cluster.lease()
        let values = (0..<300).map { number in (0..<200).map { "\(number &* 7_919 &+ $0 &* 104_729)" }.joined() }
        for (number, value) in values.enumerated() { try cluster.save("c\(number)", value + value, by: lease) }
        try cluster.fail(lease)
        let parts = try resumeEvicted(&cluster)
        #expect(parts.count > 1)
        try cluster.restart()
        try restore(parts, in: &cluster)
        #expect(try cluster.lease().step == 1 && cluster.task("a").record.runAttempt == 2)
        #expect(
            cluster.names(of: "a", step: 1).count == 300
                && cluster.state.steps(of: key("a"))[0].record?.result.length == 7)
    }

    @Test("a resume keeps the version unless it names one, and takes the current prompt", arguments: [false, true])
    func version(isEvicted: Bool) throws {
        var cluster = try Cluster.withVersions()
        try cluster.submitToWorkers("a")
        try cluster.fail(try cluster.lease(version: "v1"))
        try cluster.setPrompt("second")
        try cluster.request(.deploying("v2"))
        if isEvicted { try restore(try resumeEvicted(&cluster), in: &cluster) } else { try cluster.resume("a") }
        #expect(try cluster.claim(version: "v2") == nil && cluster.keptPrompts == 0)
        try cluster.fail(try cluster.lease(version: "v1"))
        #expect(try cluster.prompt(of: "a") == "second")
        try cluster.resume("a") { $0.resumption.version = "v3" }
        try cluster.fail(try cluster.lease(version: "v3"))
        try cluster.execute("a")
        #expect(try cluster.drain(version: "v2") == ["a"])
    }

    @Test("a task whose restore fails can be resumed again")
    func failedRestore() throws {
        var cluster = try failed()
        let parts = try resumeEvicted(&cluster)
        try cluster.request(.checkpointsRestored(.with { ($0.taskID, $0.attempt, $0.problem) = ("a", 2, "no key") }))
        #expect(try cluster.task("a").record.failure.message == "no key")
        try cluster.resume("a")
        try restore(parts, in: &cluster)
        #expect(try cluster.lease().taskID == "a" && cluster.names(of: "a").count == 4)
    }

    @Test("only a task that failed under this version can be resumed")
    func refusals() throws {
        var cluster = try Cluster.withWorkers(nodes: 1)
        try cluster.submitToWorkers("old")
        try cluster.fail(try #require(try cluster.claim()))
        try cluster.join(1, version: ClusterState.journalSince)
        try cluster.propose(.setMachineVersion(.with { $0.version = ClusterState.journalSince }))
        try cluster.submitToWorkers("done")
        try cluster.report(try cluster.lease()) { $0.finish = .completed }
        try cluster.submitToWorkers("cancelled")
        try cluster.cancel("cancelled")
        for (id, status) in [("old", TaskStatus.failed), ("done", .completed), ("cancelled", .cancelled)] {
            #expect(try cluster.resume(id).rejection == .wrongState(status))
        }
    }

    @Test("a completed task keeps its checkpoints until PostgreSQL has them, or marks a gap when too much waits for it")
    func completed() throws {
        var cluster = try Cluster.withJournal(settings: .with { $0.admissionLimitBytes = 200_000 })
        for id in ["a", "b"] {
            try cluster.submitToWorkers(id)
            let lease = try cluster.lease()
            for number in 0..<5 { try cluster.save("c\(number)", String(repeating: id, count: 4_000), by: lease) }
            try cluster.report(lease) { $0.finish = .completed }
        }
        #expect(cluster.names(of: "a").count == 5 && cluster.history(of: "a") == [.attemptCompleted])
        #expect(cluster.names(of: "b").isEmpty && cluster.history(of: "b") == [.gap])
        try cluster.persistAll()
        #expect(cluster.names(of: "a").isEmpty && cluster.history(of: "a").isEmpty)
    }

    @Test("a forgotten error goes to the history, and its name can then get a value")
    func forgetting() throws {
        var cluster = try Cluster.withJournal()
        try cluster.submitToWorkers("a")
        var lease = try cluster.lease()
        try cluster.save("kept", .error, by: lease)
        try cluster.save("mail", .error, call: "send()", by: lease)
        var report = JobReported()
        (report.leaseSha256, report.forgotten) = (lease.leaseSha256, ["mail"])
        (report.report.taskID, report.report.outcomeCode) = ("a", .retry)
        try cluster.request(.jobReported(report))
        #expect(cluster.history(of: "a") == [.retriedError, .attemptFailed])
        #expect(cluster.state.checkpoint("mail", of: key("a"), step: 0)?.details.call == "send()")
        lease = try cluster.lease()
        #expect(try cluster.save("mail", "1", by: lease).outcome == .done(count: 1))
        #expect(try cluster.save("kept", "1", by: lease).outcome == .done(count: 0))
    }

    @Test("the checkpoints of completed steps give way to those of a running one")
    func room() throws {
        var limits = Limits()
        limits.checkpointBytesPerTask = 10
        var cluster = try Cluster.withJournal(limits: limits)
        try cluster.submit("a") {
            $0.steps = TaskSpec.steps(2)
            ($0.steps[0].queue, $0.steps[1].queue) = ("q", "q")
        }
        let first = try cluster.lease()
        try cluster.save("x", "12345678", by: first)
        try cluster.report(first)
        let second = try cluster.lease()
        #expect(try cluster.save("y", "12345678901", by: second).rejection == .tooLarge(limitBytes: 10))
        #expect(try cluster.names(of: "a") == ["x"] && cluster.save("y", "12345678", by: second).rejection == nil)
        #expect(cluster.names(of: "a").isEmpty && cluster.history(of: "a") == [.attemptCompleted, .gap])
    }
}
