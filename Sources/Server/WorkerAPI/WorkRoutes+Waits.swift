import APICore
import APISupport
import Access
import ClusterState
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import TextEncoding
import Workers

extension WorkRoutes {
    static let longestWaitSeconds = Int(Limits.version1.waitMilliseconds / 1_000)
    /// How soon a timeout is proposed again that the leader's clock has not reached yet.
    private static let clockSkewMilliseconds: UInt64 = 50

    /// `POST /api/v1/work/wait`
    func wait(_ call: Call) async throws(Problem) -> Answer {
        let known = [
            "lease", "name", "call", "started", "topics", "children", "any", "seconds", "until", "take", "approval",
            "receive",
        ]
        let body = try JSONNode.object(call.body, fields: known, limits)
        var fields = BodyFields(body)
        let text = fields.requiredText("lease", Self.leaseBytes)
        var command = waitCommand(&fields, isForApproval: body["approval"] != nil)
        let started = fields.secondsOfLease("started")
        try fields.check()
        if let approval = body["approval"] { try add(approval, to: &command, call) }
        let deadline = ContinuousClock.now + .seconds(try call.wait(limits: limits) ?? 0)
        let step = try await lease(text, call)
        if command.wait.hasApproval {
            try cluster.state.require(version: ClusterState.agentControlSince, for: "a wait for an approval")
        }
        if command.receives { try cluster.state.require(version: ClusterState.batchesSince, for: "receive") }
        command.holder = step.token.holder
        command.startedWall = started.map(step.job.wall) ?? 0
        let current = try await Problem.reporting { try await wait(for: command, of: step, until: deadline) }
        guard current.row.hasWait, current.row.details.contentCode != .error else {
            throw .invalid("name", "is taken by a checkpoint that is not a wait")
        }
        if current.isPending { try requireLeader() }
        let value = current.isPending ? nil : try await cluster.state.bytes(of: current.row.value)
        return .json { json in
            json.field("ready", value != nil || current.isReady && !command.takesOutcome)
            json.field("value", raw: value)
            json.field("seconds_left", decimal: current.millisecondsLeft, digits: 3)
            json.field("ready_epoch_seconds", decimal: current.isPending ? current.readyWall : nil, digits: 6)
        }
    }

    private var wallTime: UInt64 { UInt64(clamping: clock().microsecondsSince1970) }

    /// Stores the wait, and returns its status once it has ended or the request cannot wait any longer.
    func wait(
        for command: WaitRequested, of step: LeasedStep, until deadline: ContinuousClock.Instant
    ) async throws(WorkerError) -> LeasedStep.WaitStatus {
        try step.requireProtocolTwo(for: "a wait")
        try await step.refuseDeadlock(waitingFor: command.wait.children)
        while true {
            var current = try step.status(ofWait: command.name, at: wallTime)
            if current.isPending,
                !current.row.hasWait || current.needsRequest || current.isReady && command.takesOutcome
            {
                try await step.propose(.waitRequested(command))
                current = try step.status(ofWait: command.name, at: wallTime)
            }
            guard current.isPending, command.takesOutcome || !current.isReady,
                await waitForChange(of: step.key, after: current, until: deadline)
            else { return current }
        }
    }

    /// False if the request cannot wait any longer.
    private func waitForChange(
        of key: TaskKey, after status: LeasedStep.WaitStatus, until deadline: ContinuousClock.Instant
    ) async -> Bool {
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

    private func add(_ approval: JSONNode, to command: inout WaitRequested, _ call: Call) throws(Problem) {
        guard command.wait.topics.isEmpty, command.wait.children.isEmpty else {
            throw .invalid("approval", "cannot be combined with topics or children; use a wait for each")
        }
        let bounds = Limits.version1
        var fields = try approval.fields(["name", "subject", "details", "public"], at: "approval")
        let name = fields.requiredText("name", 1...bounds.checkpointNameBytes)
        let subject = fields.text("subject", 1...bounds.messageBytes) ?? name
        command.isPublic = fields.flag("public") ?? false
        try fields.check(within: "approval")
        command.wait.approval.name = name
        command.subject = redact(subject).cut(toBytes: bounds.messageBytes)
        command.details = Payload(bytes: "{}".utf8)
        guard let details = approval["details"] else { return }
        guard case .object = details.value else {
            throw .invalid("approval.details", "must be an object, not \(details.typeName)")
        }
        command.details = Payload(bytes: Array(call.body[details.range]))
    }

    func waitCommand(_ fields: inout BodyFields, isForApproval: Bool) -> WaitRequested {
        let bounds = Limits.version1
        var command = WaitRequested()
        command.name = fields.requiredText("name", 1...bounds.checkpointNameBytes)
        command.call = fields.text("call", 0...bounds.callBytes) ?? ""
        command.takesOutcome = fields.flag("take") ?? true
        command.receives = fields.flag("receive") ?? false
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
        } else if !isForApproval, !command.hasTimeoutMilliseconds, command.wait.topics.isEmpty,
            command.wait.children.isEmpty
        {
            fields.refuse("topics", "give at least one of topics, children, seconds and until")
        }
        return command
    }
}
