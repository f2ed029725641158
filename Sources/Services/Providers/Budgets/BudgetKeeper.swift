/// What one provider call has reserved until its usage is booked.
struct CallReservation: Sendable {
    let payer: Payer
    let worstCase: Spending
    /// What the budgets count if the node crashes during the call.
    let expected: Spending
    /// When the call's request times out.
    var end: ContinuousClock.Instant?
}

/// Decides which calls of this node fit into their budgets. A value without I/O or a clock.
struct BudgetKeeper: Sendable {
    /// The inputs of a decision. The log must be read while the keeper is locked.
    struct Context {
        let log: any SpendingLog
        let peers: [BudgetPeer]
        let settings: RouterSettings
        let now: ContinuousClock.Instant

        init(log: any SpendingLog, settings: RouterSettings, now: ContinuousClock.Instant) {
            self.log = log
            peers = log.peers
            self.settings = settings
            self.now = now
        }
    }

    enum Verdict: Sendable {
        case admitted
        case refused(RoutingError)
        case blocked(by: Budget)
    }

    let node: UInt64
    var ledger: SpendingLedger
    var queues: [QueueKey: [Waiter]] = [:]
    var lastTicket: UInt64 = 0
    /// By budget ID. Every budget under which this node has an exposure is here.
    var activities: [String: Activity] = [:]
    /// The changes of shares whose outcome is unknown, by budget ID.
    var proposed: [String: BudgetShares] = [:]
    private var tokenBuckets: [Quota.Holder: TokenBucket] = [:]

    init(node: UInt64, boot: UInt64 = 0) {
        self.node = node
        ledger = SpendingLedger(boot: boot)
    }

    /// Reserves the call under all of its budgets, or under none.
    mutating func admit(_ call: CallReservation, quotas: [Quota], _ context: Context) -> Verdict {
        var blocking: Budget?
        var throttled: RoutingError?
        for budget in Budget.all(of: call.payer, quotas: quotas, context.settings) {
            guard let position = position(of: budget, context) else { return .blocked(by: budget) }
            if position.isSpent {
                let refusal = budget.refusal(exceededBy: position.unreported - position.remaining)
                guard budget.kind == .tokenRate else { return .refused(refusal) }
                throttled = refusal
            }
            let amount = budget.amount(of: call.worstCase)
            if amount > 0, !position.admitsCall, blocking == nil { blocking = budget }
            activities[budget.id, default: Activity(budget: budget, peakTime: context.now)]
                .observe(budget, exposure: position.exposure + amount, at: context.now)
        }
        if let throttled { return .refused(throttled) }
        if let blocking { return .blocked(by: blocking) }
        ledger.reserve(call)
        return .admitted
    }

    /// Nil while the node is replaying the log.
    mutating func position(of budget: Budget, _ context: Context) -> BudgetPosition? {
        guard let lastReport = context.log.lastReport else { return nil }
        var unreported = Spending()
        var reserved = Spending()
        for counter in budget.counters {
            let sums = ledger.sums(of: counter, tenant: budget.tenant, afterReport: lastReport)
            unreported.add(sums.booked)
            reserved.add(sums.reserved)
        }
        let logged = budget.kind == .tokenRate ? tokenLevel(of: budget, context) : budget.loggedCost(in: context.log)
        var position = BudgetPosition(
            of: budget, logged: logged, unreported: budget.amount(of: unreported),
            reserved: budget.amount(of: reserved), shares: context.log.shares(ofBudget: budget.id), node: node,
            peers: context.peers)
        if let change = proposed[budget.id] { position.anticipate(change.byNode[node]) }
        return position
    }

    // MARK: Token rates

    private mutating func tokenLevel(of budget: Budget, _ context: Context) -> Int64 {
        var level = 0.0
        for case .quota(let holder) in budget.counters {
            let used = context.log.used(by: holder, tenant: budget.tenant)
            var bucket = tokenBuckets[holder] ?? TokenBucket(used, at: context.now)
            bucket.observe(used, drainingPerMinute: Int(budget.limit), at: context.now)
            tokenBuckets[holder] = bucket
            level += bucket.level
        }
        return Budget.bounded(Int64(exactly: level.rounded(.up)) ?? .max)
    }

    /// Updates the buckets of these token rates, and forgets all others.
    mutating func sampleTokens(of rates: [Budget], _ context: Context) {
        for rate in rates { _ = tokenLevel(of: rate, context) }
        let limited = Set(rates.flatMap(\.counters))
        tokenBuckets = tokenBuckets.filter { limited.contains(.quota($0.key)) }
    }
}
