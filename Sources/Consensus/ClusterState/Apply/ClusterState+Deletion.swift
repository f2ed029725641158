import Raft

/// Deleting tasks, on request and by age (`design/state.md` 29).
extension ClusterState {
    mutating func apply(_ command: TaskDeleted) -> Outcome {
        guard let key = TaskKey(tenant: entry.tenant, id: command.taskID), !isDeleted(key) else {
            return .rejected(.unknownTask)
        }
        guard command.requestedBy.utf8.count <= limits.principalBytes else {
            return .rejected(.invalid(field: "requested_by"))
        }
        if let task = tables.tasks[key], !task.status.isTerminal || ownsUnfinishedTasks(key) {
            return .rejected(.wrongState(task.status))
        }
        guard makeRoomForDeletion() else {
            return .rejected(.overloaded(retryAfterSeconds: limits.overloadRetrySeconds))
        }
        delete(key, by: command.requestedBy)
        return .done(count: 1)
    }

    /// Deletes a finished task. Call it after `makeRoomForDeletion`.
    mutating func delete(_ key: TaskKey, by actor: String, isErasure: Bool = false) {
        // The turns that it has sent go on, and still spend its budget.
        if hasUnfinishedDescendants(key) { keepBudget(of: key) }
        if removeTask(key) != nil { entry.changedTasks.append(key) }
        recordDeletion(of: key, by: actor, isErasure: isErasure)
    }

    /// Call it after `makeRoomForDeletion`, for a task that has left the state.
    mutating func recordDeletion(of key: TaskKey, by actor: String, isErasure: Bool = false) {
        noteErasure(hasEvents: !actor.isEmpty)
        var record = DeletionRecord()
        record.isErasure = isErasure
        if isErasure { record.cachedVersion = archiveVersion(of: key) ?? 0 }
        removeReferences(to: key)
        raiseArchiveVersion(of: key)
        (record.revision, record.deletedBy) = (currentRevision.rawValue, actor)
        putDeletion(record, at: key)
    }

    /// Removes what outlives a task in the state.
    private mutating func removeReferences(to key: TaskKey) {
        removeDeadLetter(key)
        removeTurn(of: key)
        tables.feedback.remove(key, &entry.changes)
        while let document = firstDocument(of: key) { removeDocument(document) }
    }

    func firstDocument(of key: TaskKey) -> BytesKey? {
        let next = indexes.documents.attachments.first(
            from: DocumentIndex.Attachment(task: key, document: BytesKey([])))
        return next?.task == key ? next?.document : nil
    }

    /// The oldest deletion makes room once PostgreSQL has applied it, or if PostgreSQL has never stored anything.
    mutating func makeRoomForDeletion() -> Bool {
        guard tables.deletions.count >= limits.deletions, let oldest = indexes.deletions.first?.task else {
            return true
        }
        guard let record = tables.deletions[oldest], record.isPersisted || projectedThrough == .zero else {
            return false
        }
        tables.deletions.remove(oldest, &entry.changes)
        indexes.deletionChanged(oldest, from: record, to: nil)
        removeTombstone(oldest)
        return true
    }

    private mutating func putDeletion(_ record: DeletionRecord, at key: TaskKey) {
        indexes.deletionChanged(key, from: tables.deletions[key], to: record)
        tables.deletions.put(record, at: key, &entry.changes)
    }

    mutating func raiseArchiveVersion(of key: TaskKey) {
        guard machineVersion >= Self.deletionSince else { return }
        let bucket = NumberKey(Self.bucket(of: key, count: limits.evictionBuckets))
        var record = tables.buckets[bucket] ?? EvictionBucketRecord()
        record.archiveRevision = currentRevision.rawValue
        tables.buckets.put(record, at: bucket, &entry.changes)
    }

    // MARK: Projection

    /// True if the item is a deletion, and has left the outbox.
    mutating func markDeletionPersisted(_ item: PersistedTask) -> Bool {
        guard let key = TaskKey(tenant: item.tenant, id: item.taskID), var record = tables.deletions[key],
            record.revision == item.revision, !record.isPersisted
        else { return false }
        record.isPersisted = true
        putDeletion(record, at: key)
        return true
    }

    /// Puts the deletions that PostgreSQL has lost into the outbox again. False if the entry's bound stopped it.
    mutating func rewindDeletions(_ work: inout WorkRecord) -> Bool {
        let after = max(work.throughRevision, work.deletionCursor)
        let start = OutboxKey(revision: after, task: TaskKey(beforeTasksOf: ""))
        for place in indexes.deletions.from(start) where place.revision > after {
            // The erasure of a conversation deletes several tasks in one revision, which the cursor cannot split.
            let continuesRevision = supportsConversations && place.revision == work.deletionCursor
            guard entry.movesLeft > 0 || continuesRevision else { return false }
            entry.movesLeft = max(0, entry.movesLeft - 1)
            guard var record = tables.deletions[place.task] else { preconditionFailure("the index names deletions") }
            record.isPersisted = false
            putDeletion(record, at: place.task)
            work.deletionCursor = place.revision
        }
        return true
    }

    // MARK: Retention

    /// A cutoff falls again if its period is raised, or if the clock was ahead.
    mutating func apply(_ command: RetentionAdvanced) -> Outcome {
        let tasks = clock.cutoff(days: settings.taskRetentionDays) ?? 0
        let events = clock.cutoff(days: settings.eventRetentionDays) ?? 0
        changeCluster {
            ($0.tasksExpiredWall, $0.eventsExpiredWall) = (tasks, events)
            $0.highestExpiredWall = max($0.highestExpiredWall, tasks)
        }
        return .done(count: 1)
    }

    /// Skips a task that has changed since PostgreSQL got it.
    mutating func apply(_ command: TasksExpired) -> Outcome {
        guard command.taskIds.count <= limits.expiredTasksPerCommand else {
            return .rejected(.invalid(field: "task_ids"))
        }
        for key in command.taskIds.compactMap({ TaskKey(tenant: entry.tenant, id: $0) }) {
            if let task = tables.tasks[key] {
                guard task.isRetained, task.completedWall < tasksExpiredWall, !hasUnfinishedDescendants(key) else {
                    continue
                }
                evict(key)
            }
            removeReferences(to: key)
        }
        return .done(count: 1)
    }
}

extension Settings {
    public var hasRetention: Bool { taskRetentionDays > 0 || eventRetentionDays > 0 }
}
