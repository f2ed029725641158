/// The budget that bounds the state (`design/state.md` 13).
extension ClusterState {
    private static let documentShares: UInt64 = 256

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
    public func mayLease(for user: String) -> Bool {
        brakeAllowsLease(for: user) && (!areLeasesLimited || load(of: user).reservedBytes <= resultsPart / 10)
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
    public func exceedsShare(_ user: String) -> Bool {
        supportsTeams && isAdmissionTight
            && !holdsLittle(user) && admittedBytes + load(of: user).bytes > indexes.settings.admissionLimitBytes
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

    /// The history budget refuses no child. Its parent would wait with the user's only lease, so nothing would finish.
    func admissionRejection(reserving bytes: UInt64, for user: String, isChild: Bool = false) -> Rejection? {
        let settings = settings
        // Checkpoints are never refused, so the running tasks of one user can fill the budget for all the others.
        let isGuaranteed = supportsTeams && max(bytes, indexes.finishedBytes) <= resultsPart && holdsLittle(user)
        let isFull =
            admittedBytes + bytes > settings.admissionLimitBytes && !isGuaranteed
            || UInt64(indexes.outbox.count) >= settings.admissionLimitTasks
            || areDocumentsFull
        let isRefused = isFull || exceedsShare(user) || (!isChild && exceedsHistoryShare(user))
        return isRefused ? .overloaded(retryAfterSeconds: limits.overloadRetrySeconds) : nil
    }
}

extension TaskSpec {
    /// A plan of one step has one result: the task's is that of the step.
    fileprivate var resultCount: UInt64 { steps.count == 1 ? 1 : UInt64(steps.count) + 1 }
}
