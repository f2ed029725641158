import SwiftProtobuf

extension ClusterState {
    /// Nil also for a deletion that is older than the newest `Limits.deletions`.
    public func deletion(_ key: TaskKey) -> DeletionRecord? { tables.deletions[key] }

    public func isDeleted(_ key: TaskKey) -> Bool { tables.deletions.rows[key] != nil }

    /// Whether an example's task was deleted, on request or by age. Such an example is neither stored nor trained on again.
    public func isDeleted(_ example: ExampleRecord) -> Bool {
        example.recordedWall < tasksExpiredWall
            || !tables.deletions.isEmpty && TaskKey(tenant: example.tenant, id: example.taskID).map(isDeleted) == true
    }

    /// Tasks that finished before this wall time count as deleted, whether or not PostgreSQL still has them. 0 for none.
    public var tasksExpiredWall: UInt64 { tables.cluster[SingleKey()]?.tasksExpiredWall ?? 0 }

    /// The same for the events of finished tasks.
    public var eventsExpiredWall: UInt64 { tables.cluster[SingleKey()]?.eventsExpiredWall ?? 0 }

    /// Retention has never deleted a task that finished at or after this wall time.
    public var highestExpiredWall: UInt64 { tables.cluster[SingleKey()]?.highestExpiredWall ?? 0 }

    /// Whether an event in the window belongs to a deleted task, or is older than `cutoff` and its task has left the state.
    public func isDeleted(_ event: EventRecord, expiredBefore cutoff: UInt64) -> Bool {
        guard event.occurredWall < cutoff || !tables.deletions.isEmpty,
            let key = TaskKey(tenant: event.tenant, id: event.taskID)
        else { return false }
        return isDeleted(key) || event.occurredWall < cutoff && tables.tasks.rows[key] == nil
    }

    /// Whether `TasksExpired` would find anything of this task.
    public func hasTraces(of key: TaskKey) -> Bool {
        tables.tasks.rows[key] != nil || tables.deadLetters.rows[key] != nil || tables.feedback.rows[key] != nil
            || firstDocument(of: key) != nil || isTurn(key)
    }

    /// For a task that only PostgreSQL has: a number that rises before its row changes, except by retention. A copy of the
    /// row is current while this number and the generation stay the same. Nil if no copy can be trusted.
    public func archiveVersion(of key: TaskKey) -> UInt64? {
        guard machineVersion >= Self.deletionSince, tables.tasks.rows[key] == nil, !isDeleted(key) else { return nil }
        return tables.buckets[NumberKey(Self.bucket(of: key, count: limits.evictionBuckets))]?.archiveRevision ?? 0
    }

    /// An unfinished task that has this one as a dependency or as its baseline.
    public func unfinishedDependent(of key: TaskKey) -> TaskKey? {
        indexes.sources.readers.tasks(under: key).first { isUnfinished($0) }
    }

    /// Whether retention must keep a task that PostgreSQL has as finished, because a task in the state may read it.
    public func isNeeded(_ key: TaskKey, parentID: String?) -> Bool {
        if let parentID, let parent = TaskKey(tenant: key.tenant, id: parentID), mayContinue(parent) { return true }
        // The task itself can have been resumed since its row was written.
        return isUnfinished(key) || hasUnfinishedDescendants(key)
            || indexes.sources.readers.tasks(under: key).contains { mayContinue($0) }
    }

    /// The baselines of unfinished tasks.
    public var baselinesInUse: Set<TaskKey> {
        Set(indexes.sources.baselines.filter { isUnfinished($0.key) }.map { $0.value })
    }

    private func mayContinue(_ key: TaskKey) -> Bool { isUnfinished(key) || tables.tasks[key]?.isResumable == true }

    private func isUnfinished(_ key: TaskKey) -> Bool { tables.tasks[key]?.status.isTerminal == false }
}
