public import Telemetry

/// A metric of an agent that has clearly got worse, and has not recovered.
public struct Regression: Sendable {
    public enum Metric: Sendable {
        /// The share of failed runs.
        case failures
        /// The cost of a completed run. Failed runs are left out, because fixing an early failure raises their cost.
        case cost
        case score(String)

        public static let names = ["failures", "cost", "score"]

        public var name: String {
            switch self {
            case .failures: "failures"
            case .cost: "cost"
            case .score: "score"
            }
        }

        /// Empty for a metric of runs.
        public var scoreName: String { if case .score(let name) = self { name } else { "" } }
    }

    /// A version, model or prompt.
    public struct Cause: Hashable, Sendable {
        public let dimension: TrendDimension
        public let value: String
    }

    public let agent: String
    public let metric: Metric
    public let since: WallTime
    /// Nil if time explains the runs better than any change.
    public let cause: Cause?
    /// Both are in millionths.
    public let before: Moments
    public let after: Moments
}

extension Regression.Metric {
    private static let whole = 1_000_000.0
    private static let failureRise = 0.05 * whole
    private static let failureOddsRatio = 2.0
    private static let costRatio = 1.5
    private static let scoreDrop = 0.1 * whole

    func values(in cell: TrendCell) -> Moments {
        switch self {
        case .failures:
            let sum = Double(cell.failures) * Self.whole
            return Moments(count: Double(cell.samples), sum: sum, squares: sum * Self.whole)
        case .cost, .score:
            return cell.values
        }
    }

    /// Whether a change of the mean is large enough to matter. With many runs, any change is significant.
    func isMuchWorse(_ after: Double, than before: Double) -> Bool {
        switch self {
        case .failures:
            after - before >= Self.failureRise
                && after * (Self.whole - before) >= Self.failureOddsRatio * before * (Self.whole - after)
        case .cost: after > before && after >= Self.costRatio * before
        case .score: before - after >= Self.scoreDrop
        }
    }
}
