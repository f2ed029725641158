/// The disk budget of folded histories, and the brake for a user whose histories take too much.
extension ClusterState {
    public var historyLimitBytes: UInt64 { indexes.settings.resolvedHistoryLimitBytes }
    /// The folded bytes of the tasks that are live or not in PostgreSQL yet, and the rest of the packs that turns keep.
    public var foldedBytes: UInt64 { UInt64(indexes.folds.foldedBytes + indexes.conversations.unusedPackBytes) }

    public func foldedBytes(of user: String) -> UInt64 {
        let key = UserKey(user)
        let unused: Int = indexes.conversations.unusedPackBytesByUser[key] ?? 0
        return UInt64((indexes.folds.foldedBytesByUser[key] ?? 0) + unused)
    }

    var isHistoryBudgetTight: Bool { foldedBytes > historyLimitBytes / 5 * 4 }

    /// The rule of `exceedsShare`, for the history budget.
    public func exceedsHistoryShare(_ user: String) -> Bool {
        guard isHistoryBudgetTight else { return false }
        let own = foldedBytes(of: user)
        guard own > historyLimitBytes / 1_000, foldedBytes + own > historyLimitBytes else { return false }
        return foldedBytes - excessOfUsers(holdingMoreThan: 4 * own) + own > historyLimitBytes
    }

    /// The brake stops a user only well above the limit. What they hold beyond 90 % of it does not count against
    /// the users who hold much less.
    private func excessOfUsers(holdingMoreThan threshold: UInt64) -> UInt64 {
        var sum: UInt64 = 0
        for (_, bytes) in indexes.folds.foldedBytesByUser where bytes > threshold { sum += UInt64(bytes) }
        return sum - min(sum, historyLimitBytes / 10 * 9)
    }

    /// The parts of `foldedBytes(of:)` by task ID. It reads all tasks.
    public func foldedBytesByTask(of user: String, tenant: String) -> [String: Int] {
        guard foldedBytes(of: user) > 0 else { return [:] }
        var bytes: [String: Int] = [:]
        for (key, row) in tables.tasks.rows {
            let record: TaskRecord = row.record
            guard record.foldedBytes > 0, !record.isRetained, Bytes.equal(record.grant.user, user), key.tenant == tenant
            else { continue }
            bytes[key.id] = Int(clamping: record.foldedBytes)
        }
        return bytes
    }

    /// Whether the user gets fewer leases, and the responses to their checkpoints are delayed.
    public func isBraked(_ user: String) -> Bool { outrunsFolding(user) || exceedsHistoryShare(user) }

    public var brakedUserCount: Int {
        guard isBrakePossible else { return 0 }
        return indexes.userLoads.count { isBraked($0.key.name) }
    }

    var isBrakePossible: Bool { foldsHistories && (isAdmissionTight || isHistoryBudgetTight) }

    /// Folding frees memory by itself. Only a task that finishes frees the disk, so one step may run.
    /// - Parameter runsFirst: whether the job continues a task or belongs to a child, as `depthFirstDueTime` marks it.
    func brakeAllowsLease(for user: String, runsFirst: Bool) -> Bool {
        guard isBrakePossible else { return true }
        // A compensation that waited for the brake could miss its grace period.
        if (indexes.folds.compensationsByUser[UserKey(user)] ?? 0) > 0 { return true }
        if machineVersion >= Self.userBoundsSince, isHistoryBudgetTight {
            let held = foldedBytes(of: user) + UInt64(indexes.folds.activeBytesByUser[UserKey(user)] ?? 0)
            // Between the two bounds, the tasks that have begun can still finish.
            if held > (runsFirst ? 2 * historyLimitBytes : historyLimitBytes + historyLimitBytes / 4) { return false }
        }
        // A parent may keep its lease while it waits for its child.
        let isRunning = (indexes.userLoads[UserKey(user)]?.runningWithoutChildren ?? 0) > 0
        return !outrunsFolding(user) && !(isRunning && exceedsHistoryShare(user))
    }

    /// A user whose share is taken by a backlog is not braked, because only running it frees its bytes.
    private func outrunsFolding(_ user: String) -> Bool {
        foldsHistories && exceedsShare(user)
            && (indexes.folds.activeBytesByUser[UserKey(user)] ?? 0) > indexes.settings.admissionLimitBytes / 10
    }
}
