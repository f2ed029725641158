import SwiftProtobuf

/// The part of a task's journal that apply writes: attempts, decisions and retried errors (`design/state.md` 32).
extension ClusterState {
    /// Finished tasks keep their journal for PostgreSQL while unwritten tasks take less than this part of the admission limit.
    private static var journalShare: UInt64 { 8 }

    /// The claims of a worker's step, and otherwise the task's attempt.
    func attempt(ofStep step: UInt32, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> UInt32 {
        guard keepsJournal, !spec.steps[Int(step)].queue.isEmpty else { return record.attempt }
        let claims = record.job(ofStep: step)?.claims ?? currentStep(step, of: key, record)?.step.claims
        return max(1, claims ?? 0)
    }

    /// Gives a new checkpoint or approval request its place in the journal.
    func stamp(
        _ row: inout CheckpointRecord, ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec
    ) {
        record.lastSequence &+= 1
        row.sequence = record.lastSequence
        row.attempt = attempt(ofStep: step, key, record, spec)
    }

    /// - Parameter row: its sequence and its end are filled in unless it has them.
    mutating func note(_ row: CheckpointRecord, _ key: TaskKey, _ record: inout TaskRecord) {
        guard keepsJournal else { return }
        // The oldest notes of a folded task are in its pages, and are dropped when those come back.
        dropOldestNotes(of: key, &record, keeping: limits.notesPerTask * (record.isFolded ? 2 : 1) - 1)
        var row = row
        record.lastSequence &+= 1
        if row.sequence == 0 { row.sequence = record.lastSequence }
        if row.details.endedWall == 0 { row.details.endedWall = entry.wallTime }
        putCheckpoint(row, at: CheckpointKey(key, note: record.lastSequence), of: &record)
    }

    mutating func dropOldestNotes(of key: TaskKey, _ record: inout TaskRecord, keeping count: UInt32) {
        guard record.notes > count else { return }
        for row in checkpointRows(of: key, step: CheckpointKey.historyStep).prefix(Int(record.notes - count)) {
            removeCheckpoint(row.key, of: &record)
        }
    }

    mutating func noteAttempt(
        _ job: JobRecord, as end: NoteCode, error: String = "", _ key: TaskKey, _ record: inout TaskRecord
    ) {
        let spec = spec(of: key)
        let ended = EndedAttempt(
            task: key, spec: spec, job: job, outcome: end, endedWall: entry.wallTime,
            conversation: incarnation(ofTask: key, spec))
        entry.journal.endedAttempts.append(ended)
        guard keepsJournal else { return }
        var row = CheckpointRecord(attemptOf: job)
        row.note.code = end
        row.note.message = error
        note(row, key, &record)
    }

    mutating func noteApproval(_ approval: ApprovalRecord, _ key: TaskKey, _ record: inout TaskRecord, _ spec: TaskSpec)
    {
        guard keepsJournal else { return }
        var row = row(of: approval, key, record, spec)
        if row.value.length > limits.noteValueBytes { row.clearValue() }
        note(row, key, &record)
    }

    mutating func noteRetriedError(
        _ error: CheckpointRecord, named name: String, ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord
    ) {
        var row = error
        row.details.call = ""
        row.clearWait()
        row.note.code = .retriedError
        row.note.step = step
        row.note.name = name
        note(row, key, &record)
    }

    /// Removes rows that PostgreSQL does not have, and marks the gap.
    mutating func dropUnwritten(_ rows: [CheckpointKey], of key: TaskKey, _ record: inout TaskRecord) {
        guard !rows.isEmpty else { return }
        for row in rows { removeCheckpoint(row, of: &record) }
        entry.journal.droppedRows += rows.count
        var gap = CheckpointRecord()
        gap.note.code = .gap
        gap.note.count = UInt32(clamping: rows.count)
        note(gap, key, &record)
    }

    /// Takes the jobs of a task that is cancelled or finishes from their queues and workers.
    mutating func dropJobs(of key: TaskKey, _ record: inout TaskRecord) {
        for job in record.jobs where job.hasLease { noteAttempt(job, as: .attemptInterrupted, key, &record) }
        record.jobs = []
    }

    /// Decides what a task that finishes keeps of its checkpoints.
    mutating func closeJournal(of key: TaskKey, _ record: inout TaskRecord, as status: TaskStatus) {
        guard keepsJournal else { return removeCheckpoints(of: key, &record) }
        withdrawRequests(key, &record)
        for approval in record.approvals where approval.code == .awaited {
            noteApproval(approval, key, &record, spec(of: key))
        }
        // A plan completes if any of its steps does.
        let hasFailedWorker =
            record.checkpoints + record.notes > 0
            && steps(of: key).contains { $0.status == .failed && !$0.plan.queue.isEmpty }
        record.isResumable = status == .failed || status == .completed && hasFailedWorker
        if status == .completed, !record.isResumable, record.checkpoints > 0 { returnUnreadMessages(of: key) }
        if !record.isResumable, !record.isFolded, indexes.outboxBytes > settings.admissionLimitBytes / Self.journalShare
        {
            dropUnwritten(checkpointRows(of: key, step: nil).map(\.key), of: key, &record)
            for place in record.bindings.indices { record.bindings[place].recordDays = 0 }
            trimStream(of: key, &record, to: StreamLimits.bytesPerTaskUnderPressure)
        }
    }

    /// Removes the checkpoints of a finished run before a new one starts.
    mutating func discardRun(of key: TaskKey, _ record: inout TaskRecord) {
        record.clearRestore()
        guard record.checkpoints > 0 else { return }
        let rows = checkpointRows(of: key, step: nil).map(\.key).filter { !$0.isNote }
        guard record.isProjected else { return dropUnwritten(rows, of: key, &record) }
        for row in rows { removeCheckpoint(row, of: &record) }
    }

    private func row(of approval: ApprovalRecord, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec)
        -> CheckpointRecord
    {
        var row = CheckpointRecord()
        row.attempt = attempt(ofStep: approval.step, key, record, spec)
        row.details.startedWall = approval.askedWall
        row.note.code = approval.code == .approved ? .approved : approval.code == .rejected ? .rejected : .undecided
        row.note.step = approval.step
        row.note.name = approval.requestID
        row.note.actor = approval.decidedBy
        row.note.subject = approval.subject
        row.note.message = approval.reason
        if let value = details(of: approval, in: key) { row.value = value }
        if !approval.waitName.isEmpty {
            row.attempt = approval.attempt
            row.note.isOfApprovalWait = true
        }
        return row
    }

    /// The attempts that are running and the approvals that are awaited, as the notes that they will become. They have no end.
    public func openNotes(of task: TaskView) -> [CheckpointRecord] {
        guard !task.status.isTerminal else { return [] }
        let attempts = task.record.jobs.filter(\.hasLease).map { CheckpointRecord(attemptOf: $0) }
        let awaited = task.record.openApprovals
        return attempts + awaited.map { row(of: $0, task.key, task.record, task.spec) }
    }
}

extension CheckpointRecord {
    fileprivate init(attemptOf job: JobRecord) {
        self.init()
        attempt = job.claims
        details.startedWall = job.lease.claimedWall
        note.code = .attemptInterrupted
        note.step = job.step
        note.actor = job.lease.worker
        note.version = job.lease.version
    }
}
