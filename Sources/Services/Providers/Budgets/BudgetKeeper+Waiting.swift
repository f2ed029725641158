/// Calls wait for their budgets in the order in which their requests began.
extension BudgetKeeper {
    /// The calls of one queue have the same budgets, so only the first needs a look.
    struct QueueKey: Hashable, Sendable {
        let payer: Payer
        /// A free call does not wait for money.
        let isFree: Bool

        init(_ call: CallReservation) {
            payer = call.payer
            isFree = call.worstCase.cost == .zero
        }
    }

    struct Waiter: Sendable {
        let call: CallReservation
        let quotas: [Quota]
        let since: ContinuousClock.Instant
        let resume: @Sendable (Result<CallReservation, RoutingError>) -> Void
        var ticket: UInt64 = 0

        func currentQuotas(in log: any SpendingLog) -> [Quota] {
            quotas.map { log.refreshed($0, tenant: call.payer.tenant) }
        }
    }

    /// The end of a wait. It is delivered after the keeper is unlocked.
    struct Decision: Sendable {
        let waiter: Waiter
        let result: Result<CallReservation, RoutingError>

        func deliver() { waiter.resume(result) }
    }

    static let waitersPerPayer = 1_000

    /// Returns the ticket for `withdraw`, or nil if the payer's queue is full.
    mutating func enqueue(_ waiter: Waiter) -> UInt64? {
        let key = QueueKey(waiter.call)
        guard queues[key, default: []].count < Self.waitersPerPayer else { return nil }
        lastTicket += 1
        var waiter = waiter
        waiter.ticket = lastTicket
        let earlier = queues[key]?.lastIndex { $0.since <= waiter.since }
        queues[key, default: []].insert(waiter, at: earlier.map { $0 + 1 } ?? 0)
        return lastTicket
    }

    mutating func withdraw(_ ticket: UInt64, of call: CallReservation) {
        let key = QueueKey(call)
        queues[key]?.removeAll { $0.ticket == ticket }
        if queues[key]?.isEmpty == true { queues[key] = nil }
    }

    /// Admits or refuses every waiting call that can be decided now.
    mutating func decideWaiters(_ context: Context) -> [Decision] {
        var decisions: [Decision] = []
        // The oldest is last.
        var heads = queues.values.compactMap(\.first).sorted { $0.since > $1.since }
        while let waiter = heads.popLast() {
            switch admit(waiter.call, quotas: waiter.currentQuotas(in: context.log), context) {
            case .admitted: decisions.append(Decision(waiter: waiter, result: .success(waiter.call)))
            case .refused(let error): decisions.append(Decision(waiter: waiter, result: .failure(error)))
            case .blocked: continue
            }
            withdraw(waiter.ticket, of: waiter.call)
            if let next = queues[QueueKey(waiter.call)]?.first {
                heads.insert(next, at: heads.firstIndex { $0.since < next.since } ?? heads.endIndex)
            }
        }
        return decisions
    }

    /// The worst case of the waiting calls, by budget ID. A call asks for no budget after the first that blocks it.
    mutating func waitingAmounts(_ context: Context) -> [String: Int64] {
        var amounts: [String: Int64] = [:]
        for (key, queue) in queues {
            let sum = queue.reduce(into: Spending()) { $0.add($1.call.worstCase) }
            let quotas = queue[0].currentQuotas(in: context.log)
            for budget in Budget.all(of: key.payer, quotas: quotas, context.settings) where budget.amount(of: sum) > 0 {
                amounts[budget.id] = Budget.bounded(amounts[budget.id, default: 0] + budget.amount(of: sum))
                if position(of: budget, context)?.admitsCall != true { break }
            }
        }
        return amounts
    }
}
