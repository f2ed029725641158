import Raft

extension ClusterState {
    /// Nil also for a task that was evicted: see `tombstone`.
    public func task(_ key: TaskKey) -> TaskView? {
        guard let record = tables.tasks[key], let spec = tables.specs.rows[key] else { return nil }
        return TaskView(key: key, heldSpec: spec, record: record)
    }

    /// The plan's steps in order, each with the newest attempt of the current run. Empty for an unknown task.
    public func steps(of key: TaskKey) -> [StepView] {
        guard let record = tables.tasks[key] else { return [] }
        return spec(of: key).steps.enumerated().map { ordinal, plan in
            let current = currentStep(UInt32(ordinal), of: key, record)
            return StepView(
                ordinal: UInt32(ordinal), plan: plan, attempt: current?.key.attempt, record: current?.step)
        }
    }

    /// What the step's model calls have used. Empty for an unknown task.
    public func usage(ofStep ordinal: UInt32, of key: TaskKey) -> StepUsage {
        tables.tasks[key].flatMap { currentStep(ordinal, of: key, $0)?.step.usage } ?? StepUsage()
    }

    /// Every attempt at every step that PostgreSQL may not have: the rows of `task_executions`.
    public func executions(of key: TaskKey) -> [StepView] {
        guard tables.tasks[key] != nil else { return [] }
        let plan = spec(of: key).steps
        return stepRows(of: key).map { row in
            StepView(
                ordinal: row.key.step, plan: plan[Int(row.key.step)], attempt: row.key.attempt, record: row.value.record
            )
        }
    }

    /// Steps that a node can begin: all they need is completed, who must approve them has, and in this attempt they have not begun.
    public func readySteps(of key: TaskKey) -> [UInt32] {
        guard let record = tables.tasks[key], !record.status.isTerminal else { return [] }
        let spec = spec(of: key)
        return stepsWhoseTurnItIs(key, record).filter {
            spec.steps[Int($0)].queue.isEmpty && isAllowed($0, spec, record)
        }
    }

    /// Whether the plan's agents take turns: each is asked, whatever came of those before.
    public func takesTurns(_ spec: TaskSpec) -> Bool {
        spec.strategyCode == .sequential && machineVersion >= Self.waitingSince
    }

    /// All they need is completed, or has had its turn, and in this attempt they have not begun.
    func stepsWhoseTurnItIs(_ key: TaskKey, _ record: TaskRecord) -> [UInt32] {
        let steps = steps(of: key)
        let takesTurns = takesTurns(spec(of: key))
        return steps.filter { step in
            let isOpen =
                step.plan.queue.isEmpty
                ? step.status == nil || (step.status == .interrupted && step.attempt != record.attempt)
                : step.status?.isSettled != true && record.job(ofStep: step.ordinal) == nil
                    && !record.suspensions.contains { $0.step == step.ordinal }
            return isOpen
                && step.plan.needs.allSatisfy { need in
                    let status = steps[Int(need)].status
                    return status == .completed || (takesTurns && status?.isSettled == true)
                }
        }.map(\.ordinal)
    }

    /// Whether another attempt at the task would be within the most that it may have.
    public func hasAttemptsLeft(_ key: TaskKey) -> Bool {
        tables.tasks[key].map { hasAttemptsLeft($0, allowed: spec(of: key).maxAttempts) } ?? false
    }

    /// The task's result; nil if it has none.
    public func result(of key: TaskKey) -> Payload? {
        switch tables.results[key]?.source {
        case nil: nil
        case .payload(let payload): payload
        case .step(let step): tables.steps[StepKey(task: key, step: step.step, attempt: step.attempt)]?.result
        }
    }

    public func tombstone(_ key: TaskKey) -> Tombstone? {
        guard let record = tables.tombstones[key], !isDeleted(key),
            let status = TaskStatus(rawValue: UInt8(truncatingIfNeeded: record.statusCode.rawValue))
        else { return nil }
        return Tombstone(status: status, revision: Revision(rawValue: record.revision), attempt: record.attempt)
    }

    /// The keys of all tasks that have a tombstone.
    public var tombstoneKeys: [TaskKey] { tables.tombstones.rows.map { $0.key } }

    /// Tasks that were evicted with a change after `revision`, in the order of their keys: what PostgreSQL lacks and this state can
    /// not give back, if PostgreSQL has nothing newer than that. Walks over all tombstones.
    ///
    /// - Parameter limit: the most tasks to name; all are counted.
    /// - Returns: `isComplete` is false if others went after `revision` whose tombstones are gone as well.
    public func evicted(after revision: Revision, limit: Int) -> (tasks: [TaskKey], count: Int, isComplete: Bool) {
        var tasks: [TaskKey] = []
        var count = 0
        var last = tables.buckets.rows.reduce(into: [UInt64: UInt64]()) { $0[$1.key.value] = $1.value.record.revision }
        for (key, row) in tables.tombstones.rows where row.record.revision > revision.rawValue {
            if !isDeleted(key) {
                count += 1
                if tasks.count < limit { tasks.append(key) }
            }
            let bucket = Self.bucket(of: key, count: limits.evictionBuckets)
            if last[bucket] == row.record.revision { last[bucket] = nil }
        }
        return (tasks, count, last.values.allSatisfy { $0 <= revision.rawValue })
    }

    /// A tenant's tasks that are still here, newest first.
    ///
    /// - Parameter limit: the most tasks to return. Tasks that `isIncluded` refuses cost time but not room.
    public func tasks(tenant: String, limit: Int, where isIncluded: (TaskView) -> Bool = { _ in true }) -> TaskPage {
        guard limit > 0, tenant.utf8.count <= TaskKey.maximumTenantBytes else {
            return TaskPage(tasks: [], hasMore: false)
        }
        let bound = TaskKey(beforeTasksOf: tenant)
        var tasks: [TaskView] = []
        for created in indexes.created.from(CreatedKey(task: bound, revision: .max)) {
            guard created.task.hasSameTenant(as: bound) else { break }
            guard let view = task(created.task), isIncluded(view) else { continue }
            if tasks.count == limit { return TaskPage(tasks: tasks, hasMore: true) }
            tasks.append(view)
        }
        return TaskPage(tasks: tasks, hasMore: false)
    }

    /// What PostgreSQL has not taken, oldest change first, up to a number of tasks and of bytes (at least one task).
    /// An item without a task is a `deletion`.
    public func outbox(limit: Int, byteLimit: UInt64) -> [OutboxItem] {
        var items: [OutboxItem] = []
        var bytes: UInt64 = 0
        for entry in indexes.outbox {
            guard items.count < limit else { break }
            bytes += tables.tasks[entry.task].map { $0.storedBytes + ($0.status.isTerminal ? $0.foldedBytes : 0) } ?? 0
            if bytes > byteLimit && !items.isEmpty { break }
            items.append(OutboxItem(key: entry.task, revision: Revision(rawValue: entry.revision)))
        }
        return items
    }

    /// Whether nothing in the outbox comes after the item that changed under the same revision: once all before it and it are
    /// written, so is all up to its revision.
    public func isLastOfRevision(_ item: OutboxItem) -> Bool {
        let place = OutboxKey(revision: item.revision.rawValue, task: item.key)
        let next = indexes.outbox.from(place).first { $0 != place }
        return next?.revision != item.revision.rawValue
    }

    /// Tasks that PostgreSQL has not taken.
    public var outboxCount: Int { indexes.outbox.count }
    /// Their bytes.
    public var outboxBytes: UInt64 { indexes.outboxBytes }
    /// Result bytes that admission has set aside for live tasks.
    public var reservedBytes: UInt64 { indexes.reservedBytes }
    /// Bytes of tasks that live or that PostgreSQL has not taken. With `reservedBytes` this is what admission compares
    /// with `settings.admissionLimitBytes`.
    public var pinnedBytes: UInt64 { indexes.pinnedBytes }
    /// Bytes of persisted tasks that are kept for their grace.
    public var retainedBytes: UInt64 { indexes.retainedBytes }

    /// What the state keeps: the rows of each table, by its name.
    public var rowCounts: KeyValuePairs<String, Int> { tables.wrappedValue.rowCounts }

    public var counts: TaskCounts {
        TaskCounts(
            byStatus: indexes.statusCounts, queued: indexes.queue.count, waiting: indexes.waitingCount,
            held: indexes.heldCount)
    }
}

extension TaskView {
    /// The revision that created it, which the children of one batch share.
    public var createdRevision: Revision { Revision(rawValue: record.createdRevision) }
}
