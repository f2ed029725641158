/// How much of a daily or monthly budget is spent, according to the log.
public struct BudgetUse: Sendable {
    /// `cluster`, `user/NAME`, `key/ID`, `team/NAME`, or `configured_key/ID` for a key's limit in the configuration.
    public let holder: String
    /// `daily` or `monthly`.
    public let period: String
    public let ratio: Double
}

extension ProviderRouter {
    /// Covers these quotas and the configured limits, the most used first. A budget of zero is left out.
    public func budgetUse(of quotas: [Quota], tenant: String) -> [BudgetUse] {
        let log = hooks.spendingLog()
        let settings = settings
        var counters: [SpendingCounter] = [.allUsers]
        counters += log.spenders(tenant: tenant).map { SpendingCounter.user($0) }
        counters += log.spenders(tenant: tenant + SpendingCounter.keysSuffix).map { .directCalls(keyID: $0) }
        var budgets = counters.compactMap { Budget(configuredFor: $0, tenant: tenant, settings) }
        budgets += quotas.flatMap { Budget.all(of: $0, tenant: tenant) }
        let uses = budgets.filter { $0.kind != .tokenRate && $0.limit > 0 }.map { budget in
            BudgetUse(
                holder: budget.counters[0].label, period: budget.kind.rawValue,
                ratio: Double(budget.loggedCost(in: log)) / Double(budget.limit))
        }
        return uses.sorted { $0.ratio > $1.ratio }
    }
}

extension SpendingCounter {
    fileprivate var label: String {
        switch self {
        case .allUsers: "cluster"
        case .user(let name): "user/\(name)"
        case .directCalls(let id): "configured_key/\(id)"
        case .quota(let holder): holder.id
        }
    }
}
