/// Finds the reservations that count against a budget. Those that have been charged are left out.
struct ReservationIndex: Sendable {
    enum Budget: Comparable, Sendable {
        case task(TaskKey)
        case token(UInt64)
        case backtest(UInt64)
    }

    struct Entry: Comparable, Sendable {
        let budget: Budget
        let id: UInt64

        static func < (left: Entry, right: Entry) -> Bool {
            left.budget == right.budget ? left.id < right.id : left.budget < right.budget
        }
    }

    private(set) var entries = OrderedSet<Entry>()

    func ids(under budget: Budget) -> some Sequence<UInt64> {
        entries.from(Entry(budget: budget, id: 0)).lazy.prefix { $0.budget == budget }.map(\.id)
    }

    mutating func reservationChanged(_ id: UInt64, from old: ReservationRecord?, to new: ReservationRecord?) {
        for budget in old?.budgets ?? [] { entries.remove(Entry(budget: budget, id: id)) }
        for budget in new?.budgets ?? [] { entries.insert(Entry(budget: budget, id: id)) }
    }
}

extension ReservationRecord {
    /// The task comes first, and its parent second.
    var tasks: [TaskKey] { taskIds.compactMap { TaskKey(tenant: tenant, id: $0) } }

    fileprivate var budgets: [ReservationIndex.Budget] {
        guard !isCharged else { return [] }
        var budgets = tasks.map(ReservationIndex.Budget.task)
        if token != 0 { budgets.append(.token(token)) }
        if backtest != 0 { budgets.append(.backtest(backtest)) }
        return budgets
    }
}
