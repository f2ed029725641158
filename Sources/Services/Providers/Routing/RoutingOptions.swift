/// What one request asks of the router.
public struct RoutingOptions: Sendable {
    public var account: SpendingAccount
    /// Receives the record of every provider call that the request causes.
    public var bill: Bill?
    /// For all attempts together.
    public var budget: Duration
    /// Nil: as configured.
    public var strategy: RoutingStrategy?
    /// Only these, in the strategy's order; nil: all.
    public var providers: [ProviderID]?
    /// The chat model to use at each provider. A provider without an entry uses its default model.
    public var models: [ProviderID: String] = [:]
    /// The client's session, if it names one.
    public var affinity: Affinity?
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
    /// Covers each attempt, and sets the amount of its `hardCostLimit`.
    public var taskBudget: (any SharedTaskBudget)?
    /// Receives what a call that outlasted its request has cost above its estimate on the bill.
    public var onLateCost: (@Sendable (MicroUSD) -> Void)?
    /// Under a budget, a call that is not streamed continues after the request is cancelled or has timed out. The
    /// provider may bill the whole response, and only its end has the token counts.
    public var finishesAbandonedCalls = false
    /// The maximum age of a cached response to the same request. Nil bypasses the cache.
    public var cacheLifetime: Duration?
    /// Makes a whole response arrive as a stream, and receives its text so far. After a failover the text starts again.
    public var showDraft: (@Sendable (String) -> Void)?

    public init(account: SpendingAccount, budget: Duration = .seconds(60)) {
        self.account = account
        self.budget = budget
    }
}
