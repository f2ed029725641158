import FoundationEssentials
import Raft
import SwiftProtobuf

/// Named values and approvals within a step, so that its next run continues where this one stopped
/// (`design/state.md` 31).
extension ClusterState {
    /// The outcome counts the checkpoints that it stored: 0 if the name was taken.
    mutating func apply(_ command: CheckpointSaved) -> Outcome {
        switch claim(command.holder) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            guard (1...limits.checkpointNameBytes).contains(command.name.utf8.count), isBounded(command.usage) else {
                return .rejected(.invalid(field: "name"))
            }
            guard isValid(command.details, with: command.value) else { return .rejected(.invalid(field: "details")) }
            let place = CheckpointKey(key, step: command.holder.step, name: command.name)
            let isPending = command.details.contentCode == .pending
            let known = tables.checkpoints[place]
            if let known, !command.details.replaces(known) { return .done(count: 0) }
            guard command.takenMessages.isEmpty || mayTake(messages: command.takenMessages, by: key) else {
                return .rejected(.stale)
            }
            // Values can go to the file store, so they leave an eighth of the room to errors and approval requests.
            if command.hasDetails, command.details.contentCode == .value, !command.value.isEmpty,
                command.value.length.addingSaturated(record.checkpointBytes) > limits.checkpointBytesPerTask / 8 * 7
            {
                return .rejected(.tooLarge(limitBytes: limits.checkpointBytesPerTask))
            }
            let fileBytes = command.details.file.length
            if let rejection = makeRoom(for: command.value, fileBytes: fileBytes, isNew: known == nil, key, &record) {
                return .rejected(rejection)
            }
            withdrawRequests(key, &record) { $0.isOfWait(command.name, step: command.holder.step) }
            var checkpoint = CheckpointRecord()
            checkpoint.value = keep(command.value)
            // An interrupted wait keeps its timeout, in case that a later attempt forgets the error.
            if let known, known.hasWait, command.details.contentCode == .error { checkpoint.wait = known.wait }
            checkpoint.replacesWait = supportsBatches && known?.hasWait == true && !checkpoint.hasWait
            if keepsJournal {
                checkpoint.details = command.details
                if command.details.onceCode == .unspecified {
                    checkpoint.details.onceCode = known?.details.onceCode ?? .unspecified
                }
                if checkpoint.details.endedWall == 0, !isPending { checkpoint.details.endedWall = entry.wallTime }
                stamp(&checkpoint, ofStep: command.holder.step, key, &record, spec)
            }
            putCheckpoint(checkpoint, at: place, of: &record)
            if command.hasUsage {
                book(command.usage, onStep: command.holder.step, of: key, &record)
                touch(&record)
            }
            // The step makes progress, so it is not what stopped its earlier workers or nodes.
            if let job = record.jobs.firstIndex(where: { $0.step == command.holder.step }) {
                // A worker that dies in the function would reserve its name again and again.
                if !isPending { record.jobs[job].losses = 0 }
                if command.details.needsProtocolTwo(under: command.name) { record.jobs[job].needsProtocolTwo = true }
            } else {
                forgiveDeaths(&record)
            }
            putTask(record, at: key)
            if !command.takenMessages.isEmpty { take(messages: command.takenMessages, by: key) }
            if !command.cancelledChild.isEmpty { cancel(child: command.cancelledChild, of: key) }
            return .done(count: 1)
        }
    }

    mutating func apply(_ command: ApprovalRequested) -> Outcome {
        switch claim(command.holder) {
        case .refused(let outcome): return outcome
        case .valid(let key, var record, let spec):
            let step = command.holder.step
            guard (1...limits.checkpointNameBytes).contains(command.name.utf8.count) else {
                return .rejected(.invalid(field: "name"))
            }
            guard (1...limits.messageBytes).contains(command.subject.utf8.count) else {
                return .rejected(.invalid(field: "subject"))
            }
            let job = record.jobs.firstIndex { $0.step == step }
            guard command.timeoutMilliseconds <= limits.waitMilliseconds,
                job != nil || command.timeoutMilliseconds == 0 && !command.returnsRejection
            else {
                return .rejected(.invalid(field: "timeout_seconds"))
            }
            if record.status == .cancelling, let job {
                // No user can decide any more. The next claim shows the worker that the task was cancelled.
                endLease(ofJob: job, key, &record, spec, as: .attemptReleased)
                putTask(record, at: key)
                return .task(key, currentRevision)
            }
            if let rejection = makeRoom(for: command.details, fileBytes: 0, isNew: true, key, &record) {
                return .rejected(rejection)
            }
            // It replaces an earlier request of this name, also an approved one: that was about something else.
            var request = CheckpointRecord()
            (request.value, request.subject) = (keep(command.details), command.subject)
            let place = CheckpointKey(key, step: step, isApproval: true, name: command.name)
            request.repeats = tables.checkpoints[place].map { $0.repeats &+ 1 } ?? 0
            if keepsJournal { stamp(&request, ofStep: step, key, &record, spec) }
            putCheckpoint(request, at: place, of: &record)
            touch(&record)
            askForApproval(
                ofStep: step, key, &record, spec, subject: command.subject, request: (command.name, request.repeats))
            if let job, let asked = record.approvals.indices.last {
                record.approvals[asked].returnsRejection = command.returnsRejection
                record.approvals[asked].isPublic = command.isPublic
                if command.timeoutMilliseconds > 0, tracksClock {
                    record.approvals[asked].countdown = countdown(milliseconds: command.timeoutMilliseconds)
                } else if command.timeoutMilliseconds > 0 {
                    record.approvals[asked].dueWall = wall(after: command.timeoutMilliseconds)
                }
                endLease(ofJob: job, key, &record, spec, as: .attemptWaiting)
                record.jobs.remove(at: job)
                continuePlan(key, &record, spec)
            }
            putTask(record, at: key)
            return .task(key, currentRevision)
        }
    }

    /// Notes a decision in the request that the step made, unless the step fails with it.
    mutating func recordDecision(
        on approval: ApprovalRecord, by command: StepDecided, hasTimedOut: Bool, _ key: TaskKey,
        _ record: inout TaskRecord
    ) {
        guard command.isApproved || approval.returnsRejection, !approval.hasBudget else { return }
        let place = CheckpointKey(key, step: approval.step, isApproval: true, name: approval.request)
        guard var request = tables.checkpoints[place] else { return }
        if command.isApproved { request.approvedBy = command.decidedBy } else { request.rejectedBy = command.decidedBy }
        request.reason = command.reason
        request.isExpired = hasTimedOut
        putCheckpoint(request, at: place, of: &record)
    }

    /// Whether the worker or the executor still runs the step.
    mutating func claim(_ holder: StepHolder) -> Claim {
        guard holder.leaseSha256.isEmpty else {
            guard let place = leasedJob(of: holder) else {
                return .refused(.rejected(.fenced(current: Epoch(0))))
            }
            return .valid(place.task, job(at: place).record, spec(of: place.task))
        }
        let claim = claim(holder.taskID, epoch: holder.epoch)
        guard case .valid(let key, let record, let spec) = claim else { return claim }
        guard holder.step < spec.steps.count, spec.steps[Int(holder.step)].queue.isEmpty else {
            return .refused(.rejected(.unknownStep))
        }
        guard record.status == .executing, currentStep(holder.step, of: key, record)?.step.status == .running else {
            return .refused(.rejected(.wrongState(record.status)))
        }
        return claim
    }

    func isValid(_ details: CheckpointDetails, with value: Payload) -> Bool {
        guard details.call.utf8.count <= limits.callBytes, details.hasValidOnceCode else { return false }
        guard !details.hasDirectory || details.directory.isValid else { return false }
        switch details.contentCode {
        case .value:
            let file = details.file
            return !details.hasFile
                || value.isEmpty && (1...limits.valueBytes).contains(file.length)
                    && file.sha256.count == StateHash.byteCount
                    && max(file.id.utf8.count, file.keyID.utf8.count) <= limits.identifierBytes
        case .error: return !details.hasFile && value.length <= limits.noteValueBytes
        case .pending: return !details.hasFile && value.isEmpty
        case .UNRECOGNIZED: return false
        }
    }

    /// Checks a row against the task's limits. The checkpoints of completed steps give way, since only the journal needs them.
    mutating func makeRoom(
        for value: Payload, fileBytes: UInt64, isNew: Bool, _ key: TaskKey, _ record: inout TaskRecord
    ) -> Rejection? {
        switch value.problem(limit: limits.checkpointBytes) {
        case .tooLarge: return .tooLarge(limitBytes: limits.checkpointBytes)
        case .invalid: return .invalid(field: "value")
        case nil: break
        }
        func excess(in record: TaskRecord) -> Rejection? {
            let rows = keepsJournal ? limits.journalCheckpointsPerTask : limits.checkpointsPerTask
            if isNew, record.checkpoints >= rows { return .tooMany(limit: UInt64(rows)) }
            let inline = record.checkpointBytes + value.length
            if inline > limits.checkpointBytesPerTask { return .tooLarge(limitBytes: limits.checkpointBytesPerTask) }
            let fits = inline + record.checkpointFileBytes + fileBytes <= limits.valueBytesPerTask
            return fits ? nil : .tooLarge(limitBytes: limits.valueBytesPerTask)
        }
        guard excess(in: record) != nil else { return nil }
        let spent = steps(of: key).filter { $0.status == .completed }.flatMap {
            checkpointRows(of: key, step: $0.ordinal)
        }
        var without = record
        for row in spent { without.uncount(row.value.record, at: row.key) }
        if let rejection = excess(in: without) { return rejection }
        dropUnwritten(spent.map(\.key), of: key, &record)
        return nil
    }

    /// Moves stored errors to the history, so that the next attempt calls their functions again.
    mutating func forgetErrors(named names: [String], ofStep step: UInt32, _ key: TaskKey, _ record: inout TaskRecord) {
        for name in names where name.utf8.count <= limits.checkpointNameBytes {
            let place = CheckpointKey(key, step: step, name: name)
            guard let error = tables.checkpoints[place], error.details.contentCode == .error else { continue }
            // Only a user can decide that the function runs again.
            guard error.details.onceCode != .unknown else { continue }
            noteRetriedError(error, named: name, ofStep: step, key, &record)
            discardContent(at: place, of: &record)
        }
    }

    /// A call that the worker can recognise keeps its name, and so its idempotency key.
    /// - Parameter repeatsOnce: false if a function that must not run twice still counts as started.
    mutating func discardContent(
        at place: CheckpointKey, of record: inout TaskRecord, isResuming: Bool = false,
        followsDroppedMessage: Bool = false, repeatsOnce: Bool = true
    ) {
        guard let known = tables.checkpoints[place] else { return }
        if known.hasMessage { enqueue(known.message, value: known.value, place.task, &record) }
        let staysStarted = !repeatsOnce && known.details.onceCode != .unspecified
        guard !known.details.call.isEmpty || staysStarted else {
            return removeCheckpoint(place, of: &record)
        }
        var pending = CheckpointRecord()
        pending.sequence = known.sequence
        pending.isDiscarded = isResuming && supportsWorkerVersions
        pending.followsDroppedMessage = followsDroppedMessage || known.followsDroppedMessage
        pending.details.contentCode = .pending
        pending.details.call = known.details.call
        if staysStarted { pending.details.onceCode = .started }
        if known.hasWait, known.wait.outcomeCode == .undecided {
            pending.wait = known.wait
            if isResuming, known.wait.hasApproval { pending.wait.approval.clearDecision() }
            pending.details.startedWall = known.details.startedWall
        }
        putCheckpoint(pending, at: place, of: &record)
    }

    /// Adds a cost to a running step and to its task.
    mutating func book(_ usage: StepUsage, onStep ordinal: UInt32, of key: TaskKey, _ record: inout TaskRecord) {
        guard var current = currentStep(ordinal, of: key, record) else { preconditionFailure("the step is running") }
        current.step.usage.add(usage)
        putStep(current.step, at: current.key, of: &record)
        add(usage, to: &record)
    }

    /// - Parameter step: nil for all steps and the history.
    mutating func removeCheckpoints(of key: TaskKey, step: UInt32? = nil, _ record: inout TaskRecord) {
        guard record.checkpoints > 0 || record.notes > 0 else { return }
        for row in checkpointRows(of: key, step: step) { removeCheckpoint(row.key, of: &record) }
    }

    func checkpointRows(of key: TaskKey, step: UInt32?) -> some Sequence<
        (key: CheckpointKey, value: PackedRow<CheckpointRecord>)
    > {
        tables.checkpoints.rows.from(CheckpointKey(key, step: step ?? 0)).lazy.prefix {
            $0.key.task == key && (step == nil || $0.key.step == step)
        }
    }
}

extension CheckpointDetails {
    /// An outcome fills a pending name. So does the reservation of a function that must not run twice, unless the name
    /// already has one.
    fileprivate func replaces(_ known: CheckpointRecord) -> Bool {
        guard known.details.contentCode == .pending else { return false }
        let startsOnce = onceCode == .started && known.details.onceCode == .unspecified && !known.hasWait
        return contentCode != .pending || startsOnce
    }

    /// A worker of protocol 1 knows neither errors nor files, and may number repeated names differently.
    func needsProtocolTwo(under name: String) -> Bool {
        contentCode == .error || hasFile && !hasModelCaller || !call.isEmpty && name.utf8.contains(UInt8(ascii: "#"))
            || onceCode != .unspecified || hasDirectory && !hasModelCaller
    }
}

extension StepUsage {
    /// Sums the figures. The provider and the model are those of the last call that names them.
    mutating func add(_ other: StepUsage) {
        if !other.provider.isEmpty { provider = other.provider }
        if !other.model.isEmpty { model = other.model }
        inputTokens = inputTokens.addingSaturated(other.inputTokens)
        outputTokens = outputTokens.addingSaturated(other.outputTokens)
        costMicroUsd = costMicroUsd.addingSaturated(other.costMicroUsd)
    }

    func matches(_ other: StepUsage) -> Bool {
        (inputTokens, outputTokens, costMicroUsd) == (other.inputTokens, other.outputTokens, other.costMicroUsd)
            && provider.utf8.elementsEqual(other.provider.utf8) && model.utf8.elementsEqual(other.model.utf8)
    }
}

extension ApprovalRecord {
    /// Tells the requests of one step apart, also those with the same name; empty unless the step made one.
    public var requestID: String { repeats == 0 ? request : "\(request)#\(UInt64(repeats) + 1)" }
}
