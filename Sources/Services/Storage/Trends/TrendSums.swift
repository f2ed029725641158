/// The sum of some cells.
public struct TrendSums {
    public private(set) var runs: Int64 = 0
    public private(set) var failures: Int64 = 0
    public private(set) var tokens = 0.0
    public private(set) var costMicroUSD = 0.0
    /// In millionths, by name.
    public private(set) var scores: [String: Moments] = [:]
    private var durations = DurationHistogram()

    public init(_ cells: [TrendCell]) {
        for cell in cells {
            guard cell.score.isEmpty else {
                scores[cell.score, default: Moments()] += cell.values
                continue
            }
            runs += cell.samples
            failures += cell.failures
            tokens += cell.tokens
            costMicroUSD += cell.costMicroUSD
            if let pairs = cell.durations { durations.add(pairs) }
        }
    }

    /// A percentile of the completed runs' durations; nil without any.
    public func milliseconds(atPercentile percent: Int64) -> UInt64? { durations.percentile(percent) }
}
