/// The count, sum and sum of squares of some values.
public struct Moments: Sendable, Equatable {
    public var count = 0.0
    var sum = 0.0
    var squares = 0.0

    public var mean: Double { count > 0 ? sum / count : 0 }

    private var variance: Double { count > 1 ? max(0, squares - sum * mean) / (count - 1) : 0 }

    static func + (left: Moments, right: Moments) -> Moments {
        Moments(count: left.count + right.count, sum: left.sum + right.sum, squares: left.squares + right.squares)
    }

    static func - (left: Moments, right: Moments) -> Moments {
        Moments(count: left.count - right.count, sum: left.sum - right.sum, squares: left.squares - right.squares)
    }

    static func += (left: inout Moments, right: Moments) { left = left + right }

    /// The difference of the means in standard errors, if all values come from one distribution.
    func pooledDistance(to other: Moments) -> Double {
        abs(mean - other.mean) / ((self + other).variance * (1 / count + 1 / other.count)).squareRoot()
    }

    /// The same with each side's own variance, as in Welch's test. A few outliers cannot make it large.
    func welchDistance(to other: Moments) -> Double {
        abs(mean - other.mean) / (variance / count + other.variance / other.count).squareRoot()
    }
}
