import Raft

/// What the projector asks of the events, for the history that PostgreSQL keeps.
extension ClusterState {
    /// Events that came after a revision of this cluster's log, oldest first: those of as many whole entries as begin
    /// within the limit.
    public func eventRecords(after mark: Revision, limit: Int) -> [(offset: EventOffset, record: EventRecord)] {
        let start = mark.generation == generation ? EventOffset.end(of: mark.index) : .zero
        var events: [(offset: EventOffset, record: EventRecord)] = []
        for (key, row) in tables.events.from(start) {
            // A recovered cluster goes on at an index that the former one may have passed.
            guard mark.generation == generation || row.record.revision > mark.rawValue else { continue }
            guard events.count < limit || events.last?.offset.index == key.index else { break }
            events.append((key, row.record))
        }
        return events
    }

    /// The revision through which events that came after the mark have left the window; nil if none has.
    public func forgottenEvents(after mark: Revision) -> Revision? {
        let floor = position.windowFloor
        guard floor > .zero else { return nil }
        let isForgotten =
            mark.generation == generation
            ? floor.index > mark.index : (tables.events.first?.value.record.revision ?? 0) > mark.rawValue
        return isForgotten ? Revision(generation: generation, index: floor.index) : nil
    }

    /// The newest revision at which a task may have finished a rerun that the state has forgotten. Zero if there is
    /// none, or if the state has the task or its tombstone.
    public func forgottenRerun(of key: TaskKey) -> Revision {
        guard tables.tasks.rows[key] == nil, tables.tombstones.rows[key] == nil else { return .zero }
        let bucket = tables.buckets[NumberKey(Self.bucket(of: key, count: limits.evictionBuckets))]
        return Revision(rawValue: bucket?.rerunRevision ?? 0)
    }

    public func hasForgottenReruns(after revision: Revision) -> Bool {
        tables.buckets.rows.contains { $0.value.record.rerunRevision > revision.rawValue }
    }

    /// The tasks that have changed after a revision, and no longer have the checkpoints of a finished run. Each comes
    /// with the last attempt of that run. Reads every task.
    public func forgottenJournals(after revision: Revision) -> [(task: TaskKey, attempt: UInt32)] {
        var found: [(task: TaskKey, attempt: UInt32)] = []
        for (key, row) in tables.tasks.rows where row.record.revision > revision.rawValue {
            let record = row.record
            guard record.lastSequence > 0 else { continue }
            if record.status.isTerminal, record.checkpoints == 0, record.notes == 0 {
                found.append((key, record.attempt))
            } else if record.runAttempt > 1 {
                found.append((key, record.runAttempt - 1))
            }
        }
        return found
    }
}
