import FoundationEssentials
import Raft

/// Events come from apply, so every node has the same ones at the same offsets (`design/state.md` 23).
extension ClusterState {
    private static let usualEventsPerEntry = 3

    /// An event about a task; what every kind has in common.
    private func event(_ kind: EventKind, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) -> EventRecord {
        var event = EventRecord()
        event.kind = kind
        event.occurredWall = entry.wallTime
        event.tenant = key.tenant
        // The events of an entry are mostly about one task, and can share its ID.
        let previous = entry.events.last?.record.taskID ?? ""
        event.taskID = Bytes.equal(previous.utf8, key.idBytes) ? previous : key.id
        event.revision = currentRevision.rawValue
        event.createdBy = spec.createdBy
        event.team = spec.team
        event.assignee = spec.assignee
        event.attempt = record.attempt
        event.nodeID = record.nodeID
        if spec.hasTrace { event.trace = spec.trace }
        return event
    }

    private mutating func append(_ record: EventRecord, result: Payload? = nil) {
        let offset = EventOffset(index: position.index, ordinal: UInt32(entry.events.count))
        indexes.eventAdded(byteCount: tables.events.append(record, at: offset, &entry.changes))
        if entry.events.isEmpty { entry.events.reserveCapacity(Self.usualEventsPerEntry) }
        entry.events.append(Event(offset: offset, record: record, result: result))
        queueTaskEvent(record, ordinal: offset.ordinal)
    }

    mutating func emit(_ kind: EventKind, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) {
        append(event(kind, key, record, spec))
    }

    mutating func emitCreated(_ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec) {
        var event = event(.taskCreated, key, record, spec)
        event.title = spec.title
        event.taskType = spec.taskType
        event.priority = record.priority
        append(event)
    }

    mutating func emitStep(
        _ kind: EventKind, _ key: TaskKey, _ record: TaskRecord, _ spec: TaskSpec, ordinal: UInt32, _ step: StepRecord,
        decidedBy person: String = ""
    ) {
        precondition(ordinal < spec.steps.count, "an event is about a step of the plan")
        var event = event(kind, key, record, spec)
        event.attempt = attempt(ofStep: ordinal, key, record, spec)
        event.stepNumber = ordinal + 1
        event.stepID = spec.steps[Int(ordinal)].id
        event.agent = spec.steps[Int(ordinal)].agent
        event.summary = step.summary
        event.decidedBy = person
        event.durationMilliseconds = step.durationMilliseconds
        if step.hasFailure { event.failure = step.failure }
        if step.hasQualityPpm { event.qualityPpm = step.qualityPpm }
        let result = note(step.hasResult ? step.result : nil, in: &event)
        append(event, result: result)
    }

    /// - Parameter decision: nil for a request that has just been opened.
    mutating func emit(
        approvalWait request: ApprovalRecord, decision: ApprovalDecision?, _ key: TaskKey, _ record: TaskRecord
    ) {
        let spec = spec(of: key)
        var event = event(.approvalRequired, key, record, spec)
        event.attempt = request.attempt
        event.stepNumber = request.step + 1
        event.stepID = spec.steps[Int(request.step)].id
        event.agent = spec.steps[Int(request.step)].agent
        event.request = request.request
        event.summary = decision?.reason ?? request.subject
        if let decision {
            event.kind = decision.code == .approved ? .approvalGiven : .approvalClosed
            event.decisionCode = decision.code
            event.decidedBy = decision.decidedBy
        }
        append(event)
    }

    func terminalEvent(_ key: TaskKey, _ record: TaskRecord) -> EventRecord {
        let kind: EventKind
        switch record.status {
        case .completed: kind = .taskCompleted
        case .failed: kind = .taskFailed
        case .cancelled: kind = .taskCancelled
        case .pending, .assigned, .executing, .waitingApproval, .cancelling:
            preconditionFailure("a task that is \(record.status.name) has not ended")
        }
        var event = event(kind, key, record, spec(of: key))
        event.summary = record.summary
        event.durationMilliseconds = record.durationMilliseconds
        if record.hasFailure { event.failure = record.failure }
        if record.hasQualityPpm { event.qualityPpm = record.qualityPpm }
        return event
    }

    mutating func emitTerminal(_ key: TaskKey, _ record: TaskRecord, result: Payload?) {
        var event = terminalEvent(key, record)
        let noted = note(result, in: &event)
        append(event, result: noted)
    }

    mutating func emitMemberChanged(_ node: NodeID, _ record: NodeRecord) {
        var event = EventRecord()
        event.kind = .memberChanged
        event.occurredWall = entry.wallTime
        event.revision = currentRevision.rawValue
        event.nodeID = node.rawValue
        event.nodeName = record.name
        event.nodeStatusCode = record.statusCode
        append(event)
    }

    mutating func emitBreakerChanged(_ provider: BytesKey, _ record: ProviderRecord, from previous: BreakerState) {
        emitProviderChanged(provider, record) {
            $0.previousStateCode = BreakerStateCode(previous)
            $0.requestedBy = record.requestedBy
            $0.message = record.message
        }
    }

    /// - Parameter change: says what has changed and why; the rest is how the provider is now.
    mutating func emitProviderChanged(
        _ provider: BytesKey, _ record: ProviderRecord, _ change: (inout ProviderChange) -> Void
    ) {
        var event = EventRecord()
        event.kind = .breakerChanged
        event.occurredWall = entry.wallTime
        event.revision = currentRevision.rawValue
        event.provider.providerID = provider.text
        event.provider.stateCode = record.stateCode
        event.provider.previousStateCode = record.stateCode
        event.provider.causeCode = record.causeCode
        event.provider.epoch = record.epoch
        event.provider.isDisabled = record.hasDisablement
        change(&event.provider)
        append(event)
    }

    /// Names the result by digest.
    private func note(_ result: Payload?, in event: inout EventRecord) -> Payload? {
        guard let result, !result.isEmpty else { return nil }
        event.resultSha256 = result.sha256
        event.resultLength = result.length
        return result
    }

    /// Keeps the window that clients can resume from within its bounds.
    mutating func trimEvents() {
        let settings = settings
        while UInt64(tables.events.count) > settings.eventWindowCount || indexes.eventBytes > settings.eventWindowBytes
        {
            guard removeOldestEvent() else { return }
        }
    }

    /// False if there is none, or if this entry may remove no more rows.
    mutating func removeOldestEvent() -> Bool {
        guard entry.forgottenLeft > 0, let oldest = tables.events.firstKey else { return false }
        entry.forgottenLeft -= 1
        indexes.eventRemoved(byteCount: tables.events.removeFirst(&entry.changes))
        precondition(position.windowFloor < oldest || position.windowFloor == .zero, "the window moves forward")
        position.windowFloor = oldest
        return true
    }
}
