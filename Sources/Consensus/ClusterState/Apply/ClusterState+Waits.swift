import FoundationEssentials
import Raft
import SwiftProtobuf

/// Waits for a time, a message or children, and the steps that are suspended for them (`design/state.md` 38).
extension ClusterState {
    /// The outcome counts 1 if this command has decided the wait.
    mutating func apply(_ command: WaitRequested) -> Outcome {
        guard let place = leasedJob(of: command.holder) else { return .rejected(.fenced(current: Epoch(0))) }
        if let field = problem(with: command) { return .rejected(.invalid(field: field)) }
        var (record, job) = job(at: place)
        let key = place.task
        let rowKey = CheckpointKey(key, step: place.step, name: command.name)
        let known = tables.checkpoints[rowKey]
        if let known, known.details.contentCode != .pending { return .done(count: 0) }
        var row = known ?? CheckpointRecord()
        row.isDiscarded = false
        row.followsDroppedMessage = false
        if row.hasWait, row.wait.hasApproval != command.wait.hasApproval { return .rejected(.invalid(field: "name")) }
        let needsRequest =
            command.wait.hasApproval && !row.wait.approval.hasDecision
            && !record.hasOpenRequest(forWait: command.name, step: place.step)
        if needsRequest, record.approvalWaits.count >= limits.openApprovalsPerTask {
            return .rejected(.invalid(field: "open_approvals"))
        }
        if !row.hasWait {
            row = pendingRow(for: command)
            guard record.checkpointBytes + row.wait.byteCount <= limits.checkpointBytesPerTask else {
                return .rejected(.tooLarge(limitBytes: limits.checkpointBytesPerTask))
            }
            if let rejection = makeRoom(for: command.details, fileBytes: 0, isNew: known == nil, key, &record) {
                return .rejected(rejection)
            }
            stamp(&row, ofStep: place.step, key, &record, spec(of: key))
        } else if needsRequest, let rejection = makeRoom(for: command.details, fileBytes: 0, isNew: false, key, &record)
        {
            return .rejected(rejection)
        }
        if needsRequest, self.outcome(of: row.wait, key, record, atWall: entry.wallTime) == nil {
            openRequest(for: command, in: &row, key, &record)
        }
        let outcome = command.takesOutcome ? outcome(of: row.wait, key, record, atWall: entry.wallTime) : nil
        if let outcome {
            row.decide(outcome)
            row.details.call = command.call
            row.details.endedWall = entry.wallTime
            stamp(&row, ofStep: place.step, key, &record, spec(of: key))
            record.jobs[job].losses = 0
            // A conversation that stays with its worker gets new attempts for each turn, as a suspended one does.
            if row.hasMessage { record.jobs[job].failures = 0 }
        }
        record.jobs[job].needsProtocolTwo = true
        // A worker can take a timeout before its timer has fired.
        if row.wait.hasApproval, outcome != nil { timeOutRequests(key, &record) }
        putCheckpoint(row, at: rowKey, of: &record)
        if case .message(let delivered, _)? = outcome { removeCheckpoint(delivered, of: &record) }
        putTask(record, at: key)
        return .done(count: outcome == nil ? 0 : 1)
    }

    private func problem(with command: WaitRequested) -> String? {
        let wait = command.wait
        if !(1...limits.checkpointNameBytes).contains(command.name.utf8.count) { return "name" }
        if command.call.utf8.count > limits.callBytes { return "call" }
        if wait.topics.count > limits.topicsPerWait || !wait.topics.allSatisfy(isTopic) { return "topics" }
        if wait.hasApproval, let field = problem(withApprovalOf: command) { return field }
        if wait.children.count > limits.childrenPerTask || !wait.children.allSatisfy(Self.isChildID) {
            return "children"
        }
        if command.timeoutMilliseconds > limits.waitMilliseconds { return "seconds" }
        return wait.dueWall > wall(after: limits.waitMilliseconds) ? "until" : nil
    }

    private func pendingRow(for command: WaitRequested) -> CheckpointRecord {
        var row = CheckpointRecord()
        row.details.contentCode = .pending
        row.details.call = command.call
        row.details.startedWall = command.startedWall == 0 ? entry.wallTime : command.startedWall
        row.wait = command.wait
        row.wait.outcomeCode = .undecided
        row.wait.childCount = UInt32(command.wait.children.count)
        row.wait.clearCountdown()
        if command.hasTimeoutMilliseconds {
            row.wait.dueWall = wall(after: command.timeoutMilliseconds)
            if tracksClock { row.wait.countdown = countdown(milliseconds: command.timeoutMilliseconds) }
        }
        return row
    }

    /// Never 0, which stands for no time.
    func wall(after milliseconds: UInt64) -> UInt64 { max(1, entry.wallTime.addingSaturated(milliseconds * 1_000)) }

    // MARK: Suspending

    mutating func apply(_ command: StepSuspended) -> Outcome {
        guard let place = leasedJob(of: command.holder) else { return .rejected(.fenced(current: Epoch(0))) }
        guard (1...limits.waitsPerSuspension).contains(command.names.count),
            Set(command.names.map { Array($0.utf8) }).count == command.names.count,
            command.names.allSatisfy({ checkpoint($0, of: place.task, step: place.step)?.isOrWasWait == true })
        else { return .rejected(.invalid(field: "wait")) }
        var (record, job) = job(at: place)
        let spec = spec(of: place.task)
        let suspension = suspension(ofStep: place.step, for: command.names, place.task, record)
        guard (suspension?.topics.count ?? 0) <= limits.waitsPerSuspension else {
            return .rejected(.invalid(field: "wait"))
        }
        endLease(ofJob: job, place.task, &record, spec, as: .attemptWaiting)
        if let suspension {
            record.jobs.remove(at: job)
            record.suspensions.append(suspension)
            withdrawRequests(place.task, &record) { request in
                request.step == place.step && !command.names.contains { Bytes.equal($0, request.waitName) }
            }
        }
        continuePlan(place.task, &record, spec)
        putTask(record, at: place.task)
        return .task(place.task, currentRevision)
    }

    /// Nil if one of the waits is ready.
    private func suspension(ofStep step: UInt32, for names: [String], _ key: TaskKey, _ record: TaskRecord)
        -> Suspension?
    {
        var suspension = Suspension()
        suspension.step = step
        suspension.names = names
        for name in names {
            guard let row = checkpoint(name, of: key, step: step), row.details.contentCode == .pending,
                outcome(of: row.wait, key, record, atWall: entry.wallTime) == nil
            else { return nil }
            let wait = row.wait
            // No user could end this wait, so a worker must make it again.
            if wait.hasApproval, !record.hasOpenRequest(forWait: name, step: step) { return nil }
            suspension.topics += wait.topics
            suspension.addTimeout(of: wait)
            let unfinished = wait.children.filter { isUnfinished(child: $0, of: key) }
            guard !unfinished.isEmpty else { continue }
            // Watching the middle one halves the rest each time, from whichever end the children finish.
            suspension.watchedChildren.append(unfinished[unfinished.count / 2])
            if wait.isForAnyChild { suspension.watchesAllChildren = true }
        }
        return suspension
    }

    /// Examines the affected suspensions again, and offers the steps that are ready. The caller writes the record.
    mutating func wake(_ key: TaskKey, _ record: inout TaskRecord, where isAffected: (Suspension) -> Bool) {
        let before = record.suspensions
        let after = before.compactMap { isAffected($0) ? suspension(ofStep: $0.step, for: $0.names, key, record) : $0 }
        record.suspensions = after
        guard after.count < before.count else { return }
        tables.specs.unpack([key])
        touch(&record)
        continueAfterWait(key, &record, spec(of: key))
    }

    /// Ends the waits and the approval requests of a task whose time has passed.
    mutating func timeOut(_ key: TaskKey) {
        guard var record = tables.tasks[key] else { preconditionFailure("the index names live tasks") }
        timeOutRequests(key, &record)
        let now = entry.wallTime
        func hasPassed(_ due: UInt64?) -> Bool { due.map { $0 <= now } ?? false }
        let dueSteps = record.suspensions.filter { hasPassed(dueWall(of: $0)) }.map(\.step)
        wake(key, &record) { dueSteps.contains($0.step) }
        while let place = record.approvals.firstIndex(where: { $0.code == .awaited && hasPassed(dueWall(of: $0)) }) {
            var rejection = StepDecided()
            rejection.decidedBy = "(timeout)"
            rejection.reason = "no user decided before the timeout"
            decide(approvalAt: place, by: rejection, hasTimedOut: true, key, &record, spec(of: key))
        }
        putTask(record, at: key)
    }
}

extension CheckpointRecord {
    fileprivate var isOrWasWait: Bool { hasWait || replacesWait }

    fileprivate mutating func decide(_ outcome: ClusterState.WaitOutcome) {
        details.contentCode = .value
        wait.children = []
        switch outcome {
        case .message(_, let row):
            wait.outcomeCode = .message
            message = row.message
            value = row.value
        case .children(let first):
            wait.outcomeCode = .children
            let member = first.map { #","task_id":"\#($0.id)""# } ?? ""
            value = Payload(bytes: #"{"kind":"children"\#(member)}"#.utf8)
        case .decision(let decision):
            wait.outcomeCode = .approval
            wait.approval.clearDecision()
            value = decision.outcome
        case .timeout:
            wait.outcomeCode = .timeout
            value = Payload(bytes: #"{"kind":"timeout"}"#.utf8)
        case .cancelled:
            wait.outcomeCode = .cancelled
            value = Payload(bytes: #"{"kind":"cancelled"}"#.utf8)
        }
    }
}
