/// How the router works, as the operator has set it.
public struct RouterSettings: Sendable, Hashable {
    public var strategy = RoutingStrategy.qualityFirst
    public var breaker = BreakerPolicy()
    /// Of all requests, how many in a hundred may be sent to a second provider because the first keeps them waiting.
    public var hedgePercent = 5
    /// For answers that callers ask to be kept; 0: none are.
    public var cacheBytes = 32 << 20
    /// What one principal may spend in a day (UTC); nil: no limit.
    public var dailyLimitPerPrincipal: MicroUSD?
    /// What all principals of a tenant may spend in a day (UTC); nil: no limit.
    public var dailyLimit: MicroUSD?
    /// What one API key may spend in a day (UTC); nil: no limit.
    public var dailyLimitPerKey: MicroUSD?
    /// Replaces `dailyLimitPerKey` for single keys, by their IDs.
    public var dailyLimitsByKey: [String: MicroUSD] = [:]
    /// Further model names, each with the providers to try, in order.
    public var aliases: [String: [ProviderID]] = [:]

    public init() {}
}

/// What one request asks of the router.
public struct RoutingOptions: Sendable {
    public var account: SpendingAccount
    /// For all attempts together.
    public var budget: Duration
    /// Nil: as configured.
    public var strategy: RoutingStrategy?
    /// Only these, in the strategy's order; nil: all.
    public var providers: [ProviderID]?
    /// Whether `providers` also gives the order.
    public var keepsOrder: Bool = false
    /// After this time no provider is retried or waited for, though a running call may use the whole budget. Nil: the budget.
    public var retryTime: Duration?
    /// The caller's executor. Small chat calls stay on it, which saves two thread switches each.
    public var executor: (any TaskExecutor)?
    /// Asked before all others, if it can be.
    public var preferred: ProviderID?
    /// Providers that would cost more by an estimate are passed over; nil: no limit.
    public var maximumCost: MicroUSD?
    /// A request without an output limit gets one if its longest response would cost more than this.
    public var hardCostLimit: MicroUSD?
    /// How old an answer to the same request may be; nil: it is asked anew, and not kept.
    public var cacheLifetime: Duration?

    public init(account: SpendingAccount, budget: Duration = .seconds(60)) {
        self.account = account
        self.budget = budget
    }
}
