import Raft
import SwiftProtobuf

extension LaterOutcome {
    public var task: TaskKey? { TaskKey(tenant: tenant, id: taskID) }

    public var status: TaskStatus? {
        get { UInt8(exactly: statusCode.rawValue).flatMap { TaskStatus(rawValue: $0) } }
        set { statusCode = newValue.flatMap { TaskStatusCode(rawValue: Int($0.rawValue)) } ?? .unspecified }
    }

    /// Only a finished task can be deleted.
    public var hasFinished: Bool { isDeleted || status?.isTerminal == true }
}

extension ClusterState {
    /// The keys of all tasks in the state.
    public var taskKeys: [TaskKey] { tables.tasks.rows.map { $0.key } }

    /// Evicts the finished tasks, so that their rows in PostgreSQL stand, and continues the tasks that wait for them.
    /// It emits no final events, because the former generation has done so.
    /// - Parameter outcomes: with descendants before their ancestors.
    mutating func adopt(_ outcomes: [LaterOutcome]) {
        for outcome in outcomes { adoptCosts(of: outcome) }
        for outcome in outcomes { queueCallback(of: outcome) }
        if outcomes.contains(where: \.hasCallback) { pauseAutomation() }
        // All are removed first, so that the outcome of one does not wake or fail another.
        var removed: [(key: TaskKey, old: TaskRecord, new: TaskRecord)] = []
        for outcome in outcomes where outcome.hasFinished {
            guard let key = outcome.task, let old = tables.tasks[key] else { continue }
            endTurn(of: key, old, as: outcome.status ?? .failed)
            _ = removeTask(key)
            removeUploads(of: key)
            removeDocument(documentKey(key.tenant, DocumentName.start, key.id))
            if outcome.status != .failed { removeDeadLetter(key) }
            var new = old
            if let status = outcome.status, !outcome.isDeleted {
                new.status = status
                new.revision = outcome.revision
                new.attempt = outcome.attempt
                if supportsRewrites, outcome.attempt > old.attempt { new.isRerun = true }
                putTombstone(for: new, at: key)
            } else {
                // Its dependents cannot have its result.
                new.status = .failed
                if machineVersion >= Self.deletionSince, makeRoomForDeletion() { recordDeletion(of: key, by: "") }
            }
            removed.append((key, old, new))
        }
        for (key, old, new) in removed {
            handOn(old.permits, notIn: [], of: key)
            updateAncestors(of: key, from: old, to: new)
            if new.status == .cancelled { cancelDescendants(of: key) }
            guard unfinishedDependent(of: key) != nil else { continue }
            var work = WorkRecord()
            work.statusCode = new.statusCode
            addWork(.settle(key), work)
        }
    }

    /// The former generation may not have delivered the callback. If it has, the receiver recognizes the webhook ID.
    /// Rules do not fire, because nothing would recognize their repeated effects.
    private mutating func queueCallback(of outcome: LaterOutcome) {
        guard outcome.hasCallback, let status = outcome.status, status.isTerminal, let key = outcome.task,
            tables.tasks[key] != nil
        else { return }
        let callback = outcome.callback
        var record = TaskRecord()
        record.status = status
        record.attempt = outcome.attempt
        var event = terminalEvent(key, record)
        event.revision = callback.eventRevision
        event.occurredWall = callback.completedWall
        event.summary = callback.summary
        event.durationMilliseconds = callback.durationMilliseconds
        if callback.hasQualityPpm { event.qualityPpm = callback.qualityPpm }
        if !callback.error.isEmpty { event.failure.message = callback.error }
        queueTaskEvent(event, ordinal: callback.eventOrdinal, firesRules: false)
    }

    /// Money that was spent since counts against the budgets of the task and its ancestors, even if the work is repeated.
    private mutating func adoptCosts(of outcome: LaterOutcome) {
        guard let key = outcome.task, var record = tables.tasks[key] else { return }
        if outcome.costMicroUsd > record.costMicroUsd {
            let added = outcome.costMicroUsd - record.costMicroUsd
            record.lateCostMicroUsd = record.lateCostMicroUsd.addingSaturated(added)
            record.costMicroUsd = outcome.costMicroUsd
            putTask(record, at: key)
        }
        guard outcome.descendantCostMicroUsd > record.descendantCostMicroUsd else { return }
        // The descendants in the state have added theirs, so the rest is from new or deleted ones.
        let rest = outcome.descendantCostMicroUsd - record.descendantCostMicroUsd
        for payer in [key] + record.ancestors(of: key) {
            guard var charged = tables.tasks[payer] else { continue }
            charged.descendantCostMicroUsd = charged.descendantCostMicroUsd.addingSaturated(rest)
            putTask(charged, at: payer)
        }
    }
}
