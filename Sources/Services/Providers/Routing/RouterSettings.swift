/// How the router works, as the operator has set it.
public struct RouterSettings: Sendable, Hashable {
    public var strategy = RoutingStrategy.qualityFirst
    public var breaker = BreakerPolicy()
    /// Of all requests, how many in a hundred may be sent to a second provider because the first keeps them waiting.
    public var hedgePercent = 5
    /// The time for all attempts of a client's request that sets none.
    public var timeout = Duration.seconds(120)
    /// Refuses models without a price for every caller.
    public var requiresPrices = false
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
    public var aliases: [String: ModelAlias] = [:]

    public init() {}

    var hasSpendingLimits: Bool {
        dailyLimit != nil || dailyLimitPerPrincipal != nil || dailyLimitPerKey != nil || !dailyLimitsByKey.isEmpty
    }
}
