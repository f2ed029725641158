import Synchronization

/// The sum of the records of one request's provider calls, whether the request succeeds or fails.
///
/// A call that still runs when its request ends, such as the slower one of a hedged pair, is on the bill as an estimate.
/// The limits and the ledger get its real record later.
public final class Bill: Sendable {
    private let sum = Mutex((usage: TokenUsage(input: 0, output: 0), cost: MicroUSD.zero))

    public init() {}

    public var usage: TokenUsage { sum.withLock { $0.usage } }
    public var cost: MicroUSD { sum.withLock { $0.cost } }

    func add(_ record: UsageRecord, roundedTo cost: MicroUSD? = nil) {
        guard let usage = record.usage else { return }
        sum.withLock { sum in
            sum.usage = sum.usage + usage
            sum.cost = sum.cost + (cost ?? record.cost)
        }
    }
}
