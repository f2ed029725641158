import APICore
import Access
import ClusterState
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry

extension WorkRoutes {
    static let longestWaitSeconds = Int(Limits.version1.waitMilliseconds / 1_000)
    /// How soon a timeout is proposed again that the leader's clock has not reached yet.
    private static let clockSkewMilliseconds: UInt64 = 50

    /// `POST /api/v1/work/wait`
    func wait(_ call: Call) async throws(Problem) -> Answer {
        let known = ["lease", "name", "call", "started", "topics", "children", "any", "seconds", "until", "take"]
        var fields = try fields(of: call, known: known)
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = waitCommand(&fields)
        let started = fields.secondsOfLease("started")
        try fields.check()
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        let (token, job) = try await lease(text, call)
        try job.requireProtocolTwo(for: "a wait")
        try await refuseDeadlock(command, under: job)
        command.holder = token.holder
        command.startedWall = started.map(job.wall) ?? 0
        var current = try status(ofWait: command.name, token, call)
        while true {
            if current.isPending, !current.row.hasWait || current.isReady && command.takesOutcome {
                _ = try await propose(.waitRequested(command), under: token, call)
                current = try status(ofWait: command.name, token, call)
            }
            guard current.isPending, command.takesOutcome || !current.isReady,
                await waitForChange(of: job.task.key, after: current, until: deadline)
            else { break }
            current = try status(ofWait: command.name, token, call)
        }
        guard current.row.hasWait, current.row.details.contentCode != .error else {
            throw .invalid("name", "is taken by a checkpoint that is not a wait")
        }
        if current.isPending { try requireLeader() }
        let value = current.isPending ? nil : try await cluster.state.bytes(of: current.row.value)
        return .json { json in
            json.field("ready", value != nil || current.isReady && !command.takesOutcome)
            json.field("value", raw: value)
            json.field("seconds_left", decimal: current.millisecondsLeft, digits: 3)
        }
    }

    /// A detached child may have its parent's concurrency key, but then it starts only after the parent has finished.
    private func refuseDeadlock(_ command: WaitRequested, under job: JobView) async throws(Problem) {
        let parent = job.task
        guard !command.wait.children.isEmpty, !parent.spec.concurrencyKey.isEmpty else { return }
        let state = try await newest()
        for id in command.wait.children {
            guard let child = TaskKey(tenant: parent.key.tenant, id: id).flatMap({ state.task($0) }),
                child.record.lineage.ancestors.first == parent.key.id, !child.status.isTerminal,
                child.spec.concurrencyKey == parent.spec.concurrencyKey, child.spec.concurrencyLimit == 1
            else { continue }
            throw .invalid("children", "\(id) cannot start while this task holds their concurrency_key")
        }
    }

    private struct WaitStatus {
        var row: CheckpointRecord
        var revision: Revision
        /// Also true if the name is still free.
        var isPending: Bool
        var isReady: Bool
        var millisecondsLeft: UInt64?
    }

    private var wallTime: UInt64 { UInt64(clamping: clock().microsecondsSince1970) }

    private func status(ofWait name: String, _ token: LeaseToken, _ call: Call) throws(Problem) -> WaitStatus {
        let state = cluster.state
        guard let job = token.job(in: state), !state.isRevoked(job) else { throw stale(token, call) }
        let stored = state.checkpoint(name, of: job.task.key, step: token.step)
        let row = stored ?? CheckpointRecord()
        let due = row.wait.dueWall
        let now = max(wallTime, state.wallTimeMicroseconds)
        return WaitStatus(
            row: row, revision: job.task.revision, isPending: stored == nil || row.details.contentCode == .pending,
            isReady: state.isReady(row.wait, of: job.task, atWall: now),
            millisecondsLeft: due == 0 ? nil : (due - min(due, now) + 999) / 1_000)
    }

    /// False if the request cannot wait any longer.
    private func waitForChange(of key: TaskKey, after status: WaitStatus, until deadline: ContinuousClock.Instant) async
        -> Bool
    {
        let left = (deadline - .now) / .milliseconds(1)
        guard left >= 1, !Task.isCancelled else { return false }
        let milliseconds = min(
            UInt64(left), status.isReady ? Self.clockSkewMilliseconds : status.millisecondsLeft ?? .max)
        let hasWaited = await context.waits.run(limit: limits.waiters) { [cluster] in
            _ = await cluster.waitForTask(key, milliseconds: milliseconds) { $0?.revision != status.revision }
            return !Task.isCancelled
        }
        return hasWaited == true
    }

    private func waitCommand(_ fields: inout BodyFields) -> WaitRequested {
        let bounds = Limits.version1
        var command = WaitRequested()
        command.name = fields.requiredText("name", 1...bounds.checkpointNameBytes)
        command.call = fields.text("call", 0...bounds.callBytes) ?? ""
        command.takesOutcome = fields.flag("take") ?? true
        command.wait.topics = fields.texts("topics", 1...bounds.topicBytes, atMost: bounds.topicsPerWait) ?? []
        command.wait.children =
            fields.texts("children", 1...bounds.identifierBytes, atMost: bounds.childrenPerTask) ?? []
        command.wait.isForAnyChild = fields.flag("any") ?? false
        if !command.wait.children.allSatisfy(ClusterState.isChildID) {
            fields.refuse("children", "must contain task IDs")
        }
        if let seconds = fields.number("seconds", 0...Self.longestWaitSeconds) {
            command.timeoutMilliseconds = UInt64((seconds * 1_000).rounded(.up))
        }
        if let text = fields.text("until", 1...bounds.identifierBytes) {
            command.wait.dueWall = WallTime(rfc3339: text).map { UInt64(max(1, $0.microsecondsSince1970)) } ?? .max
            if command.wait.dueWall > wallTime + bounds.waitMilliseconds * 1_000 {
                fields.refuse("until", "must be an RFC 3339 time within 366 days, such as 2030-01-02T03:04:05Z")
            }
            if command.hasTimeoutMilliseconds { fields.refuse("until", "cannot be combined with seconds") }
        } else if !command.hasTimeoutMilliseconds, command.wait.topics.isEmpty, command.wait.children.isEmpty {
            fields.refuse("topics", "give at least one of topics, children, seconds and until")
        }
        return command
    }
}

extension JobView {
    func requireProtocolTwo(for subject: String) throws(Problem) {
        guard record.lease.isProtocolTwo else { throw .invalid("lease", "\(subject) needs a claim with protocol 2") }
    }
}
