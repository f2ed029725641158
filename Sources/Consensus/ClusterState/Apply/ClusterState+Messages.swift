import Raft
import SwiftProtobuf

/// The mailbox of a task. A message stays in it until it becomes the value of a wait (`design/state.md` 38).
extension ClusterState {
    mutating func apply(_ command: MessageSent) -> Outcome {
        let idempotency: IdempotencySlot?
        switch lookUp(command.hasIdempotency ? command.idempotency : nil) {
        case .answered(let outcome): return outcome
        case .fresh(let slot): idempotency = slot
        }
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID) else { return .rejected(.unknownTask) }
        guard var record = tables.tasks[key] else { return .rejected(absence(of: key)) }
        if let rejection = rejection(of: command, to: key, record) { return .rejected(rejection) }
        if let rejection = makeRoom(for: idempotency) { return .rejected(rejection) }
        record.lastSequence &+= 1
        var message = MessageRecord()
        message.topic = command.topic
        message.sentBy = command.sentBy
        message.sentWall = entry.wallTime
        message.sequence = record.lastSequence
        if command.hasOrigin { message.origin = command.origin }
        enqueue(message, value: keep(command.value), key, &record)
        touch(&record)
        wake(key, &record) { $0.topics.contains { Bytes.equal($0, command.topic) } }
        putTask(record, at: key)
        remember(idempotency, key, currentRevision)
        return .task(key, currentRevision)
    }

    /// Why an existing task would not get the message.
    public func rejection(of command: MessageSent, to key: TaskKey, _ record: TaskRecord) -> Rejection? {
        guard isTopic(command.topic) else { return .invalid(field: "topic") }
        guard command.sentBy.utf8.count <= limits.principalBytes else { return .invalid(field: "sent_by") }
        guard command.origin.eventID.utf8.count <= limits.documentNameBytes else { return .invalid(field: "origin") }
        switch command.value.problem(limit: limits.checkpointBytes) {
        case .tooLarge: return .tooLarge(limitBytes: limits.checkpointBytes)
        case .invalid: return .invalid(field: "value")
        case nil: break
        }
        guard !record.status.isTerminal, record.status != .cancelling else { return .wrongState(record.status) }
        guard spec(of: key).hasWorkerSteps else { return .unknownStep }
        // Its earlier messages are still in PostgreSQL, and this one must follow them.
        guard !record.hasRestore else { return .overloaded(retryAfterSeconds: 1) }
        let length = command.value.length
        let isSuspendedForIt = record.suspensions.contains { $0.topics.contains { Bytes.equal($0, command.topic) } }
        // A sender leaves the agent room to process what it has.
        var rejection = record.rejection(
            ofMessageBytes: length, rows: limits.journalCheckpointsPerTask / 10 * 9,
            bytes: limits.checkpointBytesPerTask / 16 * 15)
        if rejection == nil, !isSuspendedForIt {
            rejection = admissionRejection(reserving: length, for: record.grant.user)
        }
        guard rejection != nil, foldsHistories, isSuspendedForIt || hasOpenWait(on: command.topic, key, record) else {
            return rejection
        }
        // Only a message lets a task that waits for it finish, and so free its bytes. A task above its limits opens no
        // further wait, so the additional quarter is for those that are open.
        return record.rejection(
            ofMessageBytes: length, rows: limits.journalCheckpointsPerTask / 4 * 5,
            bytes: limits.checkpointBytesPerTask / 4 * 5)
    }

    /// Whether a step that is not suspended waits for the topic, and has no message on it yet.
    private func hasOpenWait(on topic: String, _ key: TaskKey, _ record: TaskRecord) -> Bool {
        let next = tables.checkpoints.rows.first(from: CheckpointKey(key, topic: topic, sequence: 0))
        if let next, next.key <= CheckpointKey(key, topic: topic, sequence: .max) { return false }
        return record.jobs.contains { job in
            checkpointRows(of: key, step: job.step).contains { _, held in
                let row = held.record
                return row.details.contentCode == .pending && row.wait.topics.contains { Bytes.equal($0, topic) }
            }
        }
    }

    mutating func enqueue(_ message: MessageRecord, value: Payload, _ key: TaskKey, _ record: inout TaskRecord) {
        var row = CheckpointRecord()
        row.message = message
        row.value = value
        row.sequence = message.sequence
        putCheckpoint(row, at: CheckpointKey(key, topic: message.topic, sequence: message.sequence), of: &record)
    }

    /// Queues the events again whose messages a completed task has not received, so that their rules find another task.
    mutating func returnUnreadMessages(of key: TaskKey) {
        for row in checkpointRows(of: key, step: CheckpointKey.mailboxStep) {
            let origin = row.value.record.message.origin
            guard origin.eventID.utf8.count <= limits.documentNameBytes else { continue }
            let place = documentKey(key.tenant, DocumentName.event, origin.eventID)
            guard var event = tables.documents[place] else { continue }
            event.queue = DocumentName.events(from: DocumentName.source(ofEvent: origin.eventID))
            event.unreadFirings.append(origin.firing)
            event.isHistory = false
            event.expiresAt = 0
            putDocument(event, at: place)
        }
    }

    func isTopic(_ text: String) -> Bool { (1...limits.topicBytes).contains(text.utf8.count) && !text.utf8.contains(0) }
}

extension TaskRecord {
    fileprivate func rejection(ofMessageBytes length: UInt64, rows: UInt32, bytes: UInt64) -> Rejection? {
        guard checkpoints < rows else { return .tooMany(limit: UInt64(rows)) }
        return checkpointBytes + length <= bytes ? nil : .tooLarge(limitBytes: bytes)
    }
}
