import Raft

extension ClusterState {
    /// Events after an offset, oldest first. Any node gives the same answer for the same state.
    ///
    /// - Parameters:
    ///   - offset: that of the last event which the client has, or `EventOffset.end(of:)` an index it has read.
    ///   - limit: the most events to return.
    ///   - scanLimit: the most events to look at; `next` says how far it came.
    ///   - task: the only one whose events are wanted; those of others are passed over without being read.
    ///   - isIncluded: is shown events without their results.
    public func events(
        after offset: EventOffset, limit: Int, scanLimit: Int = .max, of task: TaskKey? = nil,
        where isIncluded: (Event) -> Bool = { _ in true }
    ) -> EventsRead {
        if offset < position.windowFloor { return .gone }
        let mark = task?.markInEvents
        var events: [Event] = []
        var next = offset
        var looked = 0
        let cutoff = max(tasksExpiredWall, eventsExpiredWall)
        for (key, row) in tables.events.from(offset) where key > offset {
            guard events.count < limit, looked < scanLimit else { return .page(events, next: next) }
            looked += 1
            next = key
            if let mark, !row.names(mark) { continue }
            // Most are not wanted: what takes further look-ups comes after the question.
            let record = row.record
            guard isIncluded(Event(offset: key, record: record, result: nil)),
                !isDeleted(record, expiredBefore: cutoff)
            else { continue }
            events.append(event(record, at: key))
        }
        return .page(events, next: max(next, EventOffset.end(of: position.index)))
    }

    /// Events up to here have left the window; all behind it are there.
    public var eventWindowFloor: EventOffset { position.windowFloor }

    /// An event that has left the window, with its result as long as its task still has it.
    public func event(_ record: EventRecord, at offset: EventOffset) -> Event {
        Event(offset: offset, record: record, result: result(of: record))
    }

    /// Of the newest event; nil if the window is empty.
    public var lastEventOffset: EventOffset? { tables.events.lastKey }

    /// The bytes that an event names, if the task still has exactly these.
    private func result(of event: EventRecord) -> Payload? {
        guard event.resultLength > 0, let key = TaskKey(tenant: event.tenant, id: event.taskID) else { return nil }
        let payload: Payload?
        switch event.kind {
        case .taskCompleted, .taskFailed:
            payload = result(of: key)
        case .agentCompleted, .agentFailed:
            guard event.stepNumber > 0 else { return nil }
            payload = tables.steps[StepKey(task: key, step: event.stepNumber - 1, attempt: event.attempt)]?.result
        case .taskCreated, .taskExecutionStarted, .agentStarted, .taskCancelled, .memberChanged, .approvalRequired,
            .approvalGiven, .approvalClosed, .breakerChanged:
            payload = nil
        }
        return payload.flatMap { $0.sha256 == event.resultSha256 ? $0 : nil }
    }
}

extension TaskKey {
    /// How the canonical bytes of an event name the task: its tenant and its id are neighbours there.
    fileprivate var markInEvents: [UInt8] {
        var event = EventRecord()
        (event.tenant, event.taskID) = (tenant, id)
        var encoder = CanonicalEncoder()
        encoder.append(event)
        return encoder.bytes
    }
}

extension RingTable<EventOffset, EventRecord>.Entry {
    /// Before the tenant come only the kind and the time, each with its field's number.
    private static var greatestPlaceOfTenant: Int { 13 }

    fileprivate func names(_ mark: [UInt8]) -> Bool {
        bytes.withUnsafeBytes { bytes in
            (0...Self.greatestPlaceOfTenant).contains { bytes.dropFirst($0).starts(with: mark) }
        }
    }
}
