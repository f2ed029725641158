import Synchronization

/// Enforces the configured spending limits and the quotas of keys and teams.
extension ProviderRouter {
    /// Reserves the worst case of one provider call. The caller releases it once the real usage is booked.
    /// - Parameters:
    ///   - request: the time that the request has. Its start is its place in the queue.
    ///   - deadline: the end of the wait for other reservations; nil does not wait.
    func reserve(
        _ worstCase: Spending, expected: Spending, for account: SpendingAccount,
        during request: ClosedRange<ContinuousClock.Instant>, until deadline: ContinuousClock.Instant?
    ) async throws(RoutingError) -> CallReservation {
        let since = request.lowerBound
        let call = CallReservation(
            payer: Payer(account), worstCase: worstCase, expected: expected, end: request.upperBound)
        let verdict = withBudgets { keeper, context in
            // The limits may have changed since the request began.
            let quotas = account.quotas.map { context.log.refreshed($0, tenant: account.tenant) }
            return keeper.admit(call, quotas: quotas, context)
        }
        hooks.spendingChanged()
        switch verdict {
        case .admitted: return call
        case .refused(let error): throw error
        case .blocked(let budget):
            guard let deadline, let result = await wait(with: call, account.quotas, since: since, until: deadline)
            else { throw budget.refusalWhileReserved }
            return try result.get()
        }
    }

    /// Returns nil at the deadline, after a cancellation, and if the queue is full.
    private func wait(
        with call: CallReservation, _ quotas: [Quota], since: ContinuousClock.Instant,
        until deadline: ContinuousClock.Instant
    ) async -> Result<CallReservation, RoutingError>? {
        // A call can be admitted just as its client leaves.
        let inbox = RunningCalls<Result<CallReservation, RoutingError>>(on: nil)
        let waiter = BudgetKeeper.Waiter(call: call, quotas: quotas, since: since, resume: { inbox.deliver($0) })
        guard let ticket = state.withLock({ $0.budgets.enqueue(waiter) }) else { return nil }
        admitWaitingCalls()
        hooks.budgetIsAwaited()
        while !Task.isCancelled, ContinuousClock.now < deadline {
            if let result = await inbox.next(until: deadline, alarms) { return result }
        }
        state.withLock { $0.budgets.withdraw(ticket, of: call) }
        inbox.leave(cancelling: false) { self.release(try? $0.get()) }
        return nil
    }

    func release(_ reservation: CallReservation?) {
        guard let reservation else { return }
        let isAwaited = state.withLock { state in
            state.budgets.ledger.release(reservation)
            return !state.budgets.queues.isEmpty
        }
        guard isAwaited else { return }
        admitWaitingCalls()
        hooks.budgetIsAwaited()
    }

    /// The waiting calls are decided first, so that `body` takes nothing that is theirs.
    private func withBudgets<Value: Sendable>(_ body: (inout BudgetKeeper, BudgetKeeper.Context) -> Value) -> Value {
        let (decisions, value) = state.withLock { state -> ([BudgetKeeper.Decision], Value) in
            let context = BudgetKeeper.Context(log: hooks.spendingLog(), settings: state.settings, now: .now)
            let decisions = state.budgets.decideWaiters(context)
            return (decisions, body(&state.budgets, context))
        }
        for decision in decisions { decision.deliver() }
        return value
    }

    // MARK: For the cluster

    /// Call this regularly: the log and the time change what is left of a budget.
    public func admitWaitingCalls() { withBudgets { _, _ in } }

    /// Call this regularly, but only when every change of the previous plan is applied or can no longer be.
    public func planBudgets() -> BudgetPlan { withBudgets { $0.plan($1) } }

    /// Whether nothing needs to be planned, saved or reported until a call starts or the log changes.
    public var isBudgetKeeperIdle: Bool {
        state.withLock { $0.budgets.activities.isEmpty && $0.budgets.queues.isEmpty && $0.budgets.ledger.isSettled }
    }

    /// For a node that stops: the changes that return its unused shares.
    public func surrenderBudgets() -> [BudgetShares] { withBudgets { $0.surrender($1) } }

    /// What the log would lack if this node crashed now. It is empty while no budget is in use.
    public var spendingAtRisk: SpendingAtRisk {
        state.withLock { state in
            let isNeeded = !state.budgets.activities.isEmpty || state.budgets.ledger.hasRecoveredReports
            return isNeeded ? state.budgets.ledger.atRisk : SpendingAtRisk()
        }
    }

    /// Counts and reports the last ``spendingAtRisk`` of the previous boot. Call this before the first request.
    public func recover(_ spending: SpendingAtRisk, accountsPerReport: Int) {
        state.withLock { $0.budgets.ledger.recover(spending, accountsPerReport: accountsPerReport) }
    }

    /// Call this about once a second with all quotas, so that tokens used on other nodes count from when they were used.
    public func sampleTokens(of quotas: [Quota], tenant: String) {
        let rates = quotas.flatMap { Budget.all(of: $0, tenant: tenant) }.filter { $0.kind == .tokenRate }
        withBudgets { $0.sampleTokens(of: rates, $1) }
    }

    public var callsWaitingForBudgets: Int {
        state.withLock { state in state.budgets.queues.values.reduce(0) { $0 + $1.count } }
    }
}
