/// What a node should write to the log for its budgets.
public struct BudgetPlan: Sendable {
    public var changes: [BudgetShares] = []
    /// Whether calls, here or on another node, wait for this node's next spending report.
    public var isReportUrgent = false
}

/// Adapts this node's shares to its calls and to the needs of the other nodes.
extension BudgetKeeper {
    /// The recent use of one budget on this node.
    struct Activity: Sendable {
        var budget: Budget
        var peakTime: ContinuousClock.Instant
        var peak: Int64 = 0
        var lastShortage: ContinuousClock.Instant?

        mutating func observe(_ budget: Budget, exposure: Int64, at now: ContinuousClock.Instant) {
            self.budget = budget
            guard exposure >= peak / 2 else { return }
            peak = max(peak, exposure)
            peakTime = now
        }
    }

    /// How long a node keeps a share that it has stopped using, unless another node needs it.
    private static let peakLifetime = Duration.seconds(30)
    /// How long a node keeps asking for more, so that successive calls do not each start the exchange again.
    private static let shortageLifetime = Duration.seconds(5)
    private static let changesPerPlan = 64

    /// The changes of the previous plan must have an outcome.
    mutating func plan(_ context: Context) -> BudgetPlan {
        var plan = BudgetPlan()
        guard context.log.lastReport != nil else { return plan }
        // The shares of the previous boot cover its spending until the log has it.
        guard !ledger.hasRecoveredReports else { return BudgetPlan(isReportUrgent: true) }
        proposed = [:]
        let waiting = waitingAmounts(context)
        for id in Set(context.log.budgetsWithShares).union(activities.keys) {
            let current = context.log.shares(ofBudget: id)
            var wanted = current
            wanted.byNode = current.byNode.filter { entry in context.peers.contains { $0.id == entry.key } }
            if let activity = activities[id], let position = position(of: activity.budget, context) {
                wanted.byNode[node] = review(activity, position, waiting: waiting[id] ?? 0, at: context.now)
                let isAwaited = position.isContended || waiting[id] != nil
                if isAwaited, position.unreported > 0 { plan.isReportUrgent = true }
            } else if current.isContended(by: context.peers) {
                wanted.byNode[node] = BudgetShare(amount: 0, needsMore: false)
            }
            guard wanted.byNode != current.byNode, plan.changes.count < Self.changesPerPlan else { continue }
            proposed[id] = wanted
            plan.changes.append(wanted)
        }
        return plan
    }

    /// Returns to the default share wherever this node has no exposure, and admits no further call there.
    mutating func surrender(_ context: Context) -> [BudgetShares] {
        var changes: [BudgetShares] = []
        for id in context.log.budgetsWithShares {
            if let budget = activities[id]?.budget, position(of: budget, context)?.exposure != 0 { continue }
            var shares = context.log.shares(ofBudget: id)
            guard shares.byNode.removeValue(forKey: node) != nil else { continue }
            changes.append(shares)
            shares.byNode[node] = BudgetShare(amount: 0, needsMore: false)
            proposed[id] = shares
        }
        return changes
    }

    /// Ages an activity, and returns the share that it calls for.
    private mutating func review(
        _ activity: Activity, _ position: BudgetPosition, waiting: Int64, at now: ContinuousClock.Instant
    ) -> BudgetShare? {
        var activity = activity
        if now - activity.peakTime > Self.peakLifetime {
            activity.peak = position.exposure
            activity.peakTime = now
        }
        if position.needsMore(waiting: waiting) { activity.lastShortage = now }
        let needsMore = activity.lastShortage.map { now - $0 < Self.shortageLifetime } ?? false
        let isIdle = activity.peak == 0 && position.exposure == 0 && waiting == 0
        activities[activity.budget.id] = isIdle ? nil : activity
        return position.wantedShare(waiting: waiting, peak: activity.peak, needsMore: needsMore)
    }
}
