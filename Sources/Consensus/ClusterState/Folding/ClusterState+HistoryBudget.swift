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
        return own > historyLimitBytes / 1_000 && foldedBytes + own > historyLimitBytes
    }

    /// Whether the user gets fewer leases, and the responses to their checkpoints are delayed.
    public func isBraked(_ user: String) -> Bool { outrunsFolding(user) || exceedsHistoryShare(user) }

    public var brakedUserCount: Int {
        guard isBrakePossible else { return 0 }
        return indexes.userLoads.count { isBraked($0.key.name) }
    }

    var isBrakePossible: Bool { foldsHistories && (isAdmissionTight || isHistoryBudgetTight) }

    /// Folding frees memory by itself. Only a task that finishes frees the disk, so one step may always run.
    func brakeAllowsLease(for user: String) -> Bool {
        guard isBrakePossible else { return true }
        // A compensation that waited for the brake could miss its grace period.
        if (indexes.folds.compensationsByUser[UserKey(user)] ?? 0) > 0 { return true }
        let isRunning = (indexes.userLoads[UserKey(user)]?.reservedBytes ?? 0) > 0
        return !outrunsFolding(user) && !(isRunning && exceedsHistoryShare(user))
    }

    /// A user whose share is taken by a backlog is not braked, because only running it frees its bytes.
    private func outrunsFolding(_ user: String) -> Bool {
        foldsHistories && exceedsShare(user)
            && (indexes.folds.activeBytesByUser[UserKey(user)] ?? 0) > indexes.settings.admissionLimitBytes / 10
    }
}
