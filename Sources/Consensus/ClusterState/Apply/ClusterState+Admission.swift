/// The budget that bounds the state (`design/state.md` 13).
extension ClusterState {
    private static let documentShares: UInt64 = 256
    /// For a child, this part of the user's bytes must be free, divided by its depth. A lone user's children thus reach
    /// 89 % of the budget, and their own children 94 %.
    private static let childShareDivisor: UInt64 = 8

    /// What can neither be evicted nor refused: tasks that are live or not in PostgreSQL, and room for results.
    /// Reservations are a worst case that running tasks rarely reach, so they refuse tasks only up to their part.
    public var admittedBytes: UInt64 {
        indexes.pinnedBytes + (supportsTeams ? min(indexes.reservedBytes, resultsPart) : indexes.reservedBytes)
    }

    /// The part of a tight budget for the results of running tasks, and again for those that wait for PostgreSQL.
    private var resultsPart: UInt64 { indexes.settings.admissionLimitBytes / 10 }
    private var tightBytes: UInt64 { indexes.settings.admissionLimitBytes / 5 * 4 }

    /// Whether 80 % of the budget is used.
    public var isAdmissionTight: Bool { admittedBytes >= tightBytes }

    /// Whether the budget has room for the results of more running work. Waiting tasks never prevent a start by
    /// themselves, because only running them frees their bytes. Nothing starts until all overdue tasks have failed.
    public var mayStartWork: Bool {
        guard firstOverdueTask == nil else { return false }
        return !supportsTeams || admittedBytes < indexes.settings.admissionLimitBytes
            || indexes.finishedBytes <= resultsPart
    }

    /// Slots bound the reservations of nodes, and this those of workers. A user with few leases always gets another.
    /// - Parameter dueAt: that of the job. The default asks for one that runs first.
    public func mayLease(for user: String, dueAt: UInt64 = 0) -> Bool {
        brakeAllowsLease(for: user, runsFirst: dueAt <= UInt64(limits.ancestors) + 1)
            && (!areLeasesLimited || load(of: user).reservedBytes <= resultsPart / 10)
    }

    var areLeasesLimited: Bool {
        supportsTeams && indexes.reservedBytes > resultsPart
            && indexes.pinnedBytes + indexes.reservedBytes >= tightBytes
    }

    private func load(of user: String) -> UserLoad { indexes.userLoads[UserKey(user)] ?? UserLoad() }

    /// Whether the user holds at most a thousandth of the budget.
    private func holdsLittle(_ user: String) -> Bool {
        load(of: user).bytes <= indexes.settings.admissionLimitBytes / 1_000
    }

    func resultLimit(for spec: TaskSpec) -> UInt64 {
        let limit = settings.resultLimitBytes
        return spec.resultLimitBytes == 0 ? limit : min(limit, spec.resultLimitBytes)
    }

    /// The most that the task's results can take.
    func reservation(for spec: TaskSpec) -> UInt64 { resultLimit(for: spec) * spec.resultCount }

    /// A node may bring all results of its task, and a worker that of its step. A waiting task reserves nothing.
    func runningReservation(of record: TaskRecord, at key: TaskKey, replacing old: TaskRecord?) -> UInt64 {
        guard record.isOnNode else { return record.resultLimitBytes * UInt64(record.jobs.count { $0.hasLease }) }
        if let old, old.isOnNode { return old.reservedBytes }
        return record.resultLimitBytes * spec(of: key).resultCount
    }

    /// Whether admission has room for this many tasks of one step, with the default result limit.
    public func hasRoom(forTasks count: Int, of user: String) -> Bool {
        let results = UInt64(supportsTeams ? 1 : count) * indexes.settings.resultLimitBytes
        return admissionRejection(reserving: results + UInt64(count) * Indexes.taskOverheadBytes, for: user) == nil
    }

    /// While the budget is tight, a user may hold no more than is still free (the dynamic threshold of Choudhury and
    /// Hahne, 1998). So each user leaves room for the next one, however many there are.
    /// - Parameter depth: the ancestors of a child. It gets more room than they do, or a backlog of them could never end.
    public func exceedsShare(_ user: String, depth: Int = 0) -> Bool {
        guard supportsTeams, isAdmissionTight, !holdsLittle(user) else { return false }
        let divisor = foldsHistories && depth > 0 ? Self.childShareDivisor * UInt64(depth) : 1
        return admittedBytes + load(of: user).bytes / divisor > indexes.settings.admissionLimitBytes
    }

    /// Over their share, a user's children and their parents run before the user's other steps, deepest first, because
    /// starting further parents would only take more room. Nil for a step that keeps its place.
    func depthFirstDueTime(of record: TaskRecord, for user: String) -> UInt64? {
        guard foldsHistories else { return nil }
        if record.hasLineage || record.children > 0 {
            guard exceedsShare(user) || exceedsHistoryShare(user) else { return nil }
        } else {
            // Only the end of a task that has a history frees the disk.
            guard machineVersion >= Self.userBoundsSince, record.foldedBytes + record.historyBytes > 0,
                exceedsHistoryShare(user)
            else { return nil }
        }
        return UInt64(clamping: limits.ancestors - record.lineage.ancestors.count) + 1
    }

    /// Whether a user who has these documents must not add more. Full documents stop all submissions, and tasks that
    /// are accepted still add their callbacks, so the share applies from half of the limit.
    public func exceedsShare(with documents: some Sequence<StoredDocument>) -> Bool {
        guard indexes.documents.liveBytes > limits.liveDocumentBytes / 2 else { return false }
        var bytes: UInt64 = 0
        for document in documents {
            bytes += UInt64(document.record.body.count)
            if bytes > limits.liveDocumentBytes / Self.documentShares { return true }
        }
        return false
    }

    /// The history budget refuses no child. Its parent could not finish without it.
    func admissionRejection(reserving bytes: UInt64, for user: String, depth: Int = 0) -> Rejection? {
        let settings = settings
        // Checkpoints are never refused, so the running tasks of one user can fill the budget for all the others.
        let isGuaranteed = supportsTeams && max(bytes, indexes.finishedBytes) <= resultsPart && holdsLittle(user)
        let isFull =
            admittedBytes + bytes > settings.admissionLimitBytes && !isGuaranteed
            || UInt64(indexes.outbox.count) >= settings.admissionLimitTasks
            || areDocumentsFull
        let isRefused = isFull || exceedsShare(user, depth: depth) || (depth == 0 && exceedsHistoryShare(user))
        return isRefused ? .overloaded(retryAfterSeconds: limits.overloadRetrySeconds) : nil
    }
}

extension TaskSpec {
    /// A plan of one step has one result: the task's is that of the step.
    fileprivate var resultCount: UInt64 { steps.count == 1 ? 1 : UInt64(steps.count) + 1 }
}
