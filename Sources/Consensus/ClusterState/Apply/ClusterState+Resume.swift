import FoundationEssentials
import Raft
import SwiftProtobuf

/// Continues the run of a failed task, with its completed steps and its checkpoints (`design/state.md` 33).
extension ClusterState {
    /// - Parameter isLive: false if the task comes back from PostgreSQL; its proposer has then checked the rest.
    func rejection(
        of resumption: Resumption, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec, isLive: Bool
    ) -> Rejection? {
        guard isLive ? record.isResumable : record.status != .cancelled else { return .wrongState(record.status) }
        guard resumption.step < spec.steps.count else { return .unknownStep }
        guard resumption.from.utf8.count <= limits.checkpointNameBytes else { return .invalid(field: "from") }
        guard WorkerVersion.isValidOrEmpty(resumption.version) else { return .invalid(field: "version") }
        guard resumption.budgetMicroUsd == 0 || resumption.budgetMicroUsd > budgetHolder(of: key, record, spec).spent
        else { return .invalid(field: "budget_usd") }
        let dropped = resumption.droppedMessages
        guard dropped.count <= limits.droppedMessagesPerResume else { return .invalid(field: "drop_messages") }
        if resumption.hasSettlement, !isBounded(resumption.settlement) || !resumption.from.isEmpty || !dropped.isEmpty {
            return .invalid(field: "settle")
        }
        guard isLive, !record.hasRestore else { return nil }
        if resumption.hasSettlement, checkpoint(settledBy: resumption, key, record) == nil {
            return .invalid(field: "settle")
        }
        guard rows(ofMessages: dropped, key).count == dropped.count else { return .invalid(field: "drop_messages") }
        guard !resumption.from.isEmpty else { return nil }
        return firstDiscarded(by: resumption, key, record) == nil ? .invalid(field: "from") : nil
    }

    /// The caller writes the record.
    mutating func resume(_ record: inout TaskRecord, at key: TaskKey, by command: ExecuteTask, isLive: Bool) {
        reopen(&record, at: key)
        var request = RestoreRecord()
        request.resumption = command.resumption
        request.requestedBy = command.requestedBy
        // A task that failed again while it was being restored still has its checkpoints only in PostgreSQL.
        if isLive, !record.hasRestore {
            continueRun(&record, at: key, as: request)
        } else {
            record.restore = request
        }
    }

    private mutating func continueRun(_ record: inout TaskRecord, at key: TaskKey, as request: RestoreRecord) {
        record.clearRestore()
        record.sparedAttempts = record.attempt - record.runAttempt
        record.approvals.removeAll { $0.code != .approved }
        record.stepsCompleted = 0
        for ordinal in 0..<UInt32(spec(of: key).steps.count) {
            guard var current = currentStep(ordinal, of: key, record) else { continue }
            if current.step.status == .completed {
                record.stepsCompleted += 1
            } else {
                // With these reasons, the step did not fail because of the rejection.
                if ![.diverged, .outcomeUnknown].contains(current.step.failure.reasonCode) {
                    forgetFinalRejection(ofStep: ordinal, key, &record)
                }
                current.step.status = .interrupted
                putStep(current.step, at: current.key, of: &record)
            }
        }
        if supportsWorkerVersions { bindAtResume(to: request.resumption.version, key, &record) }
        let dropped = request.resumption.droppedMessages
        var afterDrop = OrderedSet<CheckpointKey>()
        for start in resumptions(beforeMessages: dropped, key) {
            for row in self.discarded(by: start, key, record) { afterDrop.insert(row) }
        }
        var discarded = afterDrop
        for row in self.discarded(by: request.resumption, key, record) { discarded.insert(row) }
        let named = CheckpointKey(key, step: request.resumption.step, name: request.resumption.from)
        for row in discarded {
            discardContent(
                at: row, of: &record, isResuming: true, followsDroppedMessage: afterDrop.contains(row),
                repeatsOnce: row == named)
        }
        settle(as: request.resumption, key, &record)
        for step in Set(discarded.map(\.step)).sorted() { reviewStreamParts(.keptPart, ofStep: step, key, &record) }
        drop(messages: dropped, by: request.requestedBy, key, &record)
        var row = CheckpointRecord()
        row.note.code = .resumed
        row.note.step = request.resumption.step
        row.note.name = request.resumption.from
        row.note.actor = request.requestedBy
        row.note.version = request.resumption.version
        row.note.count = UInt32(clamping: discarded.count)
        if request.resumption.hasSettlement {
            row.note.name = request.resumption.settlement.checkpoint
            row.note.settlementCode = request.resumption.settlement.code
        }
        note(row, key, &record)
    }

    /// A rejection that the agent did not go on from has failed the step, so the request is made again.
    private mutating func forgetFinalRejection(ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord) {
        let rejected = approvalRequests(of: key, step: step).filter { !$0.record.rejectedBy.isEmpty }
        guard !rejected.isEmpty else { return }
        let stored = checkpoints(of: key, step: step).map(\.record).filter { $0.details.contentCode == .value }
        let last = stored.map(\.sequence).max()
        for request in rejected where request.record.sequence == last {
            var row = request.record
            row.rejectedBy = ""
            putCheckpoint(row, at: CheckpointKey(key, step: step, isApproval: true, name: request.name), of: &record)
        }
    }

    /// Nil also for a checkpoint from before `journalSince`, because its place in the order is unknown.
    private func firstDiscarded(by resumption: Resumption, _ key: TaskKey, _ record: TaskRecord) -> CheckpointRecord? {
        guard currentStep(resumption.step, of: key, record)?.step.status != .completed,
            let first = checkpoint(resumption.from, of: key, step: resumption.step), first.sequence > 0
        else { return nil }
        return first
    }

    /// The checkpoint in `from`, those that its function stored, and all later rows of its step.
    private func discarded(by resumption: Resumption, _ key: TaskKey, _ record: TaskRecord) -> [CheckpointKey] {
        guard let first = firstDiscarded(by: resumption, key, record) else { return [] }
        let inner = Array("\(resumption.from)/".utf8)
        return checkpointRows(of: key, step: resumption.step)
            .filter {
                $0.value.record.sequence >= first.sequence || $0.key.name.utf8.starts(with: inner)
                    || $0.value.record.isModelResponse(inside: resumption.from)
            }.map(\.key)
    }

    // MARK: Restoring

    mutating func apply(_ command: CheckpointsRestored) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID), var record = tables.tasks[key] else {
            return .rejected(.unknownTask)
        }
        guard record.isRestoring, record.attempt == command.attempt, record.restore.nextPart == command.part else {
            return .rejected(.stale)
        }
        guard command.problem.utf8.count <= limits.messageBytes else { return .rejected(.invalid(field: "problem")) }
        guard command.problem.isEmpty else {
            terminate(&record, at: key, as: .failed, failure: Failure(.internal, message: command.problem))
            return .task(key, currentRevision)
        }
        let spec = spec(of: key)
        guard let part: ResumePart = CanonicalDecoder.read(ArraySlice(command.data)), isValid(part, record, spec) else {
            return .rejected(.invalid(field: "data"))
        }
        restore(part, key, &record)
        restoreStream(part.streamRows, of: key, &record)
        record.restore.nextPart &+= 1
        if command.isLast {
            continueRun(&record, at: key, as: record.restore)
            touch(&record)
            if record.isRunnable { makeRunnable(&record, at: key, principal: spec.createdBy) }
        }
        putTask(record, at: key)
        return .task(key, currentRevision)
    }

    private func isValid(_ part: ResumePart, _ record: TaskRecord, _ spec: TaskSpec) -> Bool {
        let head = part.head
        let named = head.approvals.map(\.step) + head.effects.map(\.step) + part.steps.map(\.step)
        guard
            (named + part.checkpoints.map(\.step).filter { $0 != CheckpointKey.mailboxStep }).allSatisfy({
                $0 < spec.steps.count
            }),
            !part.hasHead || head.runAttempt > 0 && head.runAttempt < record.attempt
        else { return false }
        let areStepsValid = part.steps.allSatisfy { step in
            step.attempt < record.attempt && step.record.isSound && step.record.status != .running
                && step.record.result.problem(limit: limits.resultBytes) == nil
        }
        let areBindingsValid = part.bindings.allSatisfy { row in
            supportsWorkerVersions && row.binding.step < spec.steps.count
                && WorkerVersion.isValidOrEmpty(row.binding.version)
        }
        return areStepsValid && areBindingsValid && !part.streamRows.contains(where: \.record.hasFoldedLines)
            && part.checkpoints.allSatisfy { row in
                (1...limits.checkpointNameBytes).contains(row.name.utf8.count)
                    && row.record.value.problem(limit: limits.checkpointBytes) == nil
                    && isValid(row.record.details, with: row.record.value)
            }
    }

    private mutating func restore(_ part: ResumePart, _ key: TaskKey, _ record: inout TaskRecord) {
        if part.hasHead {
            record.runAttempt = part.head.runAttempt
            record.lastSequence = max(record.lastSequence, part.head.lastSequence)
            record.startedWall = part.head.startedWall
            record.approvals = part.head.approvals.filter { $0.code == .approved }
            record.effects = part.head.effects
            record.pins = part.head.pins
            record.children = part.head.children
        }
        for row in part.bindings { record.bind(row.binding.step, to: row.binding.version, spec(of: key)) }
        for step in part.steps {
            var row = step.record
            if row.hasResult { row.result = keep(row.result) }
            putStep(row, at: StepKey(task: key, step: step.step, attempt: step.attempt), of: &record)
        }
        for checkpoint in part.checkpoints {
            var row = checkpoint.record
            row.value = keep(row.value)
            let place = CheckpointKey(
                key, step: checkpoint.step, isApproval: checkpoint.isApproval, name: checkpoint.name)
            putCheckpoint(row, at: place, of: &record)
        }
    }
}
