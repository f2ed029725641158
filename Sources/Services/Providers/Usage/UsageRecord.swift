public import Telemetry

/// One call to a provider, or one response from the cache.
public struct UsageRecord: Sendable {
    public let account: SpendingAccount
    public let provider: ProviderID
    public let model: String
    /// `completed`, `cached`, `cancelled`, or the kind of failure.
    public let status: String
    public let usage: TokenUsage?
    public let cost: MicroUSD
    public let latency: Duration
    public let ended = WallTime.system()
}

/// The records that have not been taken for the usage ledger yet.
struct UsageBuffer: Sendable {
    /// 0 while no ledger takes records.
    var capacity = 0
    private var records: [UsageRecord] = []
    private(set) var dropped = 0

    mutating func append(_ record: UsageRecord) {
        if records.count < capacity {
            records.append(record)
        } else if capacity > 0 {
            dropped += 1
        }
    }

    var count: Int { records.count }

    mutating func take() -> [UsageRecord] {
        let taken = records
        records = []
        records.reserveCapacity(taken.count)
        return taken
    }
}
