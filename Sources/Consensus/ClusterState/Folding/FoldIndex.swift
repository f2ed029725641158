/// The tasks that wait for a fold or an unfold, and the bytes of each user's histories.
struct FoldIndex: Sendable {
    /// The steps of one user that the same workers, or the nodes, take in order.
    struct Backlog: Comparable, Sendable {
        let jobClass: JobClass
        let user: UserKey

        static func < (left: Backlog, right: Backlog) -> Bool {
            (left.jobClass, left.user) < (right.jobClass, right.user)
        }
    }

    private static let nodeClass = JobClass(firstOf: BytesKey([]))

    /// The tasks of `FoldKind.rows`, oldest first.
    private(set) var idle = OrderedSet<Due<TaskKey>>()
    private(set) var idleBytes = 0
    /// The tasks of `FoldKind.values`, oldest first.
    private(set) var grown = OrderedSet<Due<TaskKey>>()
    /// The tasks with `needsUnfold`.
    private(set) var requested = OrderedSet<TaskKey>()
    /// The folded tasks that could run.
    private(set) var woken = OrderedMap<Backlog, OrderedSet<Due<TaskKey>>>()
    private(set) var wokenCount = 0
    /// The bytes of the unfolded tasks that have not started yet.
    private(set) var prefetchedBytes = OrderedMap<Backlog, Int>()
    private(set) var foldedTasks = 0
    /// Without the tasks that are only retained.
    private(set) var foldedBytes = 0
    private(set) var foldedBytesByUser = OrderedMap<UserKey, Int>()
    /// The history that leaves memory without a further lease: that of tasks which run or wait for a fold.
    private(set) var activeBytesByUser = OrderedMap<UserKey, Int>()
    /// The cancelled tasks whose compensation waits for a worker.
    private(set) var compensationsByUser = OrderedMap<UserKey, Int>()
    /// Increases whenever an unfold may have become due. It is local to a node, and apply never depends on it.
    private(set) var unfoldChanges: UInt64 = 0

    mutating func taskChanged(_ key: TaskKey, from old: TaskRecord?, to new: TaskRecord?) {
        if let old { count(old, at: key, by: -1) }
        if let new { count(new, at: key, by: 1) }
    }

    private mutating func count(_ record: TaskRecord, at key: TaskKey, by sign: Int) {
        if record.isFolded || record.isPrefetched { countForUnfold(record, at: key, by: sign) }
        if record.status == .cancelling, record.jobs.contains(where: { !$0.hasLease }) {
            compensationsByUser.add(sign, to: UserKey(record.grant.user))
        }
        if record.foldedBytes > 0, !record.isRetained {
            let bytes = sign * Int(clamping: record.foldedBytes)
            foldedBytes += bytes
            foldedBytesByUser.add(bytes, to: UserKey(record.grant.user))
        }
        guard record.historyBytes >= FoldLimits.idleHistoryBytes else { return }
        let bytes = sign * Int(clamping: min(record.historyBytes, record.storedBytes))
        let due = Due(time: ClusterTime(microseconds: record.foldableSince), subject: key)
        switch record.foldKind {
        case .rows:
            idle.count(due, by: sign)
            idleBytes += bytes
        case .values: grown.count(due, by: sign)
        case nil: guard record.isRunning else { return }
        }
        activeBytesByUser.add(bytes, to: UserKey(record.grant.user))
    }

    private mutating func countForUnfold(_ record: TaskRecord, at key: TaskKey, by sign: Int) {
        if record.isFolded { foldedTasks += sign }
        if record.needsUnfold { requested.count(key, by: sign) }
        var places = record.jobs.map { (jobClass: JobClass($0, tenant: key.tenant), dueAt: $0.dueAt) }
        if record.isRunnable, record.routeCode == .node { places.append((Self.nodeClass, record.queuedAt)) }
        if record.needsUnfold || !places.isEmpty { unfoldChanges &+= 1 }
        if record.isFolded, !places.isEmpty { wokenCount += sign }
        for place in places {
            let backlog = Backlog(jobClass: place.jobClass, user: UserKey(record.grant.user))
            guard record.isFolded else {
                prefetchedBytes.add(sign * Int(clamping: record.storedBytes), to: backlog)
                continue
            }
            var tasks = woken.removeValue(forKey: backlog) ?? OrderedSet()
            tasks.count(Due(time: ClusterTime(microseconds: place.dueAt), subject: key), by: sign)
            if !tasks.isEmpty { woken.updateValue(tasks, forKey: backlog) }
        }
    }
}

extension OrderedSet {
    fileprivate mutating func count(_ element: Element, by sign: Int) {
        if sign > 0 { insert(element) } else { remove(element) }
    }
}
