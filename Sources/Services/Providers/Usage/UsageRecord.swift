public import Telemetry

/// One finished call to a provider, or one response from the cache.
///
/// A call is priced only here. The spending limits, the usage ledger and the cost of a task all consume this record.
public struct UsageRecord: Sendable {
    public let account: SpendingAccount
    public let provider: ProviderID
    public let model: String
    /// `completed`, `cached`, `cancelled`, or the kind of failure.
    public let status: String
    public let usage: TokenUsage?
    public let cost: MicroUSD
    public let latency: Duration
    public var ended = WallTime.system()
    /// Whether the token counts or one of the prices are not the provider's own.
    public var isEstimate = false
    /// Whether the call used tokens of a model that has no price.
    public var isUnpriced = false
    /// The provider's ID of the request, or else of its response.
    public var requestID: String?
    var prompt: UsageHistory.Prompt?
}
