import FoundationEssentials
import Raft
import SwiftProtobuf

/// Transactions on documents (`design/state.md` 28).
extension ClusterState {
    mutating func apply(_ command: DocumentsChanged) -> Outcome {
        if let rejection = rejection(of: command) { return .rejected(rejection) }
        // These come first, because only they can still be rejected. A command has at most one of them.
        if command.hasMessage, case .rejected(let rejection) = apply(command.message) { return .rejected(rejection) }
        if let key = TaskKey(tenant: entry.tenant, id: command.releasedTaskID), let task = tables.tasks[key],
            task.status == .pending, task.held,
            case .rejected(let rejection) = apply(ExecuteTask.with { $0.taskID = key.id })
        {
            return .rejected(rejection)
        }
        if command.hasSecret { _ = apply(command.secret) }
        for change in command.changes where !change.onlyChecks {
            let key = documentKey(entry.tenant, change.collection, change.id)
            guard change.hasRecord else {
                removeDocument(key)
                continue
            }
            var record = change.record
            let lifetime = change.lifetimeMilliseconds
            record.expiresAt = lifetime == 0 ? 0 : position.now.adding(milliseconds: lifetime).microseconds
            putDocument(record, at: key)
        }
        for task in command.tasks {
            guard let key = TaskKey(tenant: entry.tenant, id: task.taskID) else { continue }
            _ = accept(task.spec, as: key, examineDependencies(of: task.spec, tenant: key.tenant, evidence: []))
            if task.hasTurn { addTurn(task.turn, as: key, from: "rule:\(task.spec.automation.source)") }
        }
        trimHistory()
        return .done(count: UInt64(command.changes.count))
    }

    private func rejection(of command: DocumentsChanged) -> Rejection? {
        guard command.changes.count <= limits.changesPerTransaction, command.changes.allSatisfy(isBounded),
            !command.hasIdempotency || !command.changes.isEmpty, !command.hasMessage || command.releasedTaskID.isEmpty
        else { return .invalid(field: "changes") }
        for change in command.changes where change.isConditional {
            let known = tables.documents[documentKey(entry.tenant, change.collection, change.id)]
            if change.observedRevision != known?.revision ?? 0 { return .stale }
        }
        if command.hasSecret, let rejection = rejection(of: command.secret) { return rejection }
        if command.isNewWork, areDocumentsFull {
            return .overloaded(retryAfterSeconds: limits.overloadRetrySeconds)
        }
        return command.tasks.isEmpty ? nil : rejection(of: command.tasks)
    }

    private func rejection(of tasks: [SubmitTask]) -> Rejection? {
        guard tasks.count <= limits.tasksPerTransaction else { return .invalid(field: "tasks") }
        var (needed, earlier) = (entry.bodyBytes, [String]())
        for task in tasks {
            func isEarlier(_ id: String) -> Bool { earlier.contains { Bytes.equal($0, id) } }
            guard let key = TaskKey(tenant: entry.tenant, id: task.taskID), !task.hasIdempotency, task.evidence.isEmpty,
                task.spec.dependsOn.allSatisfy(isEarlier)
            else { return .invalid(field: "tasks") }
            if isTaken(key) || isEarlier(key.id) { return .alreadyExists }
            if let rejection = task.spec.rejection(limits, version: machineVersion) { return rejection }
            if let rejection = erasureRejection(of: task.spec) { return rejection }
            if task.hasTurn || task.spec.isTurn {
                // The limits of a conversation are checked for one new turn.
                guard tasks.count == 1 else { return .invalid(field: "tasks") }
                if let rejection = rejection(of: task.turn, task.spec) { return rejection }
            }
            needed += reservation(for: task.spec) + Indexes.taskOverheadBytes
            earlier.append(key.id)
        }
        return admissionRejection(reserving: needed, for: tasks[0].spec.createdBy)
    }

    private func isBounded(_ change: DocumentChange) -> Bool {
        let record = change.record
        return isIdentifier(change.collection) && !change.id.isEmpty && record.tags.count <= limits.documentTags
            && (record.tags + [change.id, record.queue]).allSatisfy { $0.utf8.count <= limits.documentNameBytes }
            && record.body.count + record.taskEvent.count <= limits.documentBytes && record.automation.isBounded(limits)
            && record.taskIds.count <= DocumentName.tasksPerEvent && record.taskIds.allSatisfy(Self.isChildID)
            && change.lifetimeMilliseconds <= limits.credentialMilliseconds
    }

    private mutating func trimHistory() {
        while indexes.documents.historyBytes > limits.historyBytes, entry.forgottenLeft > 0,
            let oldest = indexes.documents.history.first
        {
            entry.forgottenLeft -= 1
            removeDocument(oldest.subject)
        }
    }

    // MARK: Documents that apply writes

    /// Keeps a task's event until its callback and the rules have been processed, however long that takes.
    mutating func queueTaskEvent(_ event: EventRecord, ordinal: UInt32, firesRules: Bool = true) {
        guard machineVersion >= Self.documentsSince, DocumentName.queuedEventKinds.contains(event.kind),
            let key = TaskKey(tenant: event.tenant, id: event.taskID)
        else { return }
        var automation = spec(of: key).automation
        if !firesRules { automation.isSilent = true }
        let callsBack = !automation.callbackURL.isEmpty && event.kind != .approvalRequired
        guard callsBack || !automation.isSilent && hasDocuments(key.tenant, in: DocumentName.rules(on: event.kind))
        else { return }
        var record = DocumentRecord()
        (record.queue, record.dueWall) = (DocumentName.events(from: DocumentName.tasks), entry.wallTime)
        (record.taskEvent, record.automation) = (Data(CanonicalEncoder.bytes(of: event)), automation)
        if callsBack, machineVersion >= Self.assigneesSince { record.automation.callbackKey = spec(of: key).apiKey }
        // Events with the same tag are processed in order, so that one reply does not pass another.
        if let conversation = turn(of: key)?.conversation { record.tags = [conversation.name.digest] }
        let id = DocumentName.taskEventID(Revision(rawValue: event.revision), ordinal)
        putDocument(record, at: documentKey(key.tenant, DocumentName.event, id))
    }

    mutating func scheduleStart(of key: TaskKey, _ spec: TaskSpec) {
        guard spec.automation.runAtWall != 0 else { return }
        var record = DocumentRecord()
        (record.queue, record.dueWall) = (DocumentName.start, spec.automation.runAtWall)
        putDocument(record, at: documentKey(key.tenant, DocumentName.start, key.id))
    }

    /// A new generation may have lost the record of what was sent, so nothing is sent until an operator resumes.
    mutating func pauseAutomation() {
        guard machineVersion >= Self.documentsSince else { return }
        let passive = [
            DocumentName.writeReport, DocumentName.comparison, DocumentName.orphanedScorer, DocumentName.erasure,
            DocumentName.erasureReport,
        ]
        let document = tables.documents.rows.first { !passive.contains($0.key.documentName?.collection ?? "") }
        var tenant = document?.key.tenantAndName?.tenant
        for (key, row) in tables.tasks.rows where tenant == nil && !row.record.status.isTerminal {
            if !spec(of: key).automation.callbackURL.isEmpty { tenant = key.tenant }
        }
        guard let tenant else { return }
        putDocument(
            .with { $0.tags = [DocumentName.restored] },
            at: documentKey(tenant, DocumentName.status, DocumentName.pause))
    }

    // MARK: Rows

    func documentKey(_ tenant: String, _ collection: String, _ id: String) -> BytesKey {
        BytesKey([tenant.utf8, collection.utf8, id.utf8])
    }

    mutating func putDocument(_ record: DocumentRecord, at key: BytesKey) {
        var record = record
        record.revision = currentRevision.rawValue
        record.totalSetback = clockRecord.totalSetback(forDueWall: record.dueWall, at: stamps)
        indexes.documentChanged(key, from: tables.documents[key], to: record)
        tables.documents.put(record, at: key, &entry.changes)
    }

    mutating func removeDocument(_ key: BytesKey) {
        guard let row = tables.documents.remove(key, &entry.changes) else { return }
        indexes.documentChanged(key, from: row.record, to: nil)
        if key.documentName?.collection == DocumentName.comparison { orphanScorer(of: row.record, at: key) }
    }
}

extension TaskAutomation {
    func isBounded(_ limits: Limits) -> Bool {
        callbackURL.utf8.count <= limits.targetBytes && context.count <= limits.contextBytes
            && [callbackSecret, source].allSatisfy { $0.utf8.count <= limits.identifierBytes }
    }
}
