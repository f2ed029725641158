import Glibc

/// A median and a 90th percentile.
public struct Quantiles: Sendable, Equatable {
    public var p50: Double
    public var p90: Double

    public init(p50: Double, p90: Double) { (self.p50, self.p90) = (p50, p90) }

    public static let zero = Quantiles(p50: 0, p90: 0)

    /// Exact for amounts that rise and fall together; otherwise the p90 is usually too high.
    public static func + (left: Quantiles, right: Quantiles) -> Quantiles {
        Quantiles(p50: left.p50 + right.p50, p90: left.p90 + right.p90)
    }

    public func raised(to other: Quantiles) -> Quantiles {
        Quantiles(p50: max(p50, other.p50), p90: max(p90, other.p90))
    }

    func map(_ transform: (Double) -> Double) -> Quantiles { Quantiles(p50: transform(p50), p90: transform(p90)) }

    /// The probability of a value up to `limit`, for a log-logistic distribution with these quantiles.
    public func probability(atMost limit: Double) -> Double {
        guard p50 > 0, p90 > p50 else { return p50 <= limit ? 1 : 0 }
        return 1 / (1 + pow(p50 / limit, log(9) / log(p90 / p50)))
    }
}
