import Glibc

/// Measures of samples. Where one has no value (too few numbers, no spread) it is nil.
public enum Statistics {
    /// The value below which `share` of the numbers lie, between neighbours in proportion (Hyndman and Fan 1996, type 7).
    /// - Parameter sorted: ascending, not empty.
    public static func quantile(_ share: Double, of sorted: [Double]) -> Double {
        let position = share * Double(sorted.count - 1)
        let below = Int(position)
        guard below + 1 < sorted.count else { return sorted[sorted.count - 1] }
        return sorted[below] + (position - Double(below)) * (sorted[below + 1] - sorted[below])
    }

    public static func median(_ sorted: [Double]) -> Double { quantile(0.5, of: sorted) }

    static func mean(_ values: [Double]) -> Double { values.reduce(0, +) / Double(values.count) }

    /// Pearson's correlation, -1 to 1.
    public static func correlation(_ pairs: [(x: Double, y: Double)]) -> Double? {
        line(through: pairs).map { $0.slope < 0 ? -$0.fit.squareRoot() : $0.fit.squareRoot() }
    }

    /// Spearman's: the correlation of the ranks, which any rising relation brings to 1.
    public static func rankCorrelation(_ pairs: [(x: Double, y: Double)]) -> Double? {
        let (x, y) = (ranks(pairs.map(\.x)), ranks(pairs.map(\.y)))
        return correlation(zip(x, y).map { (x: $0, y: $1) })
    }

    /// Each number's place in the order; equal ones share the mean of theirs.
    private static func ranks(_ values: [Double]) -> [Double] {
        let order = values.indices.sorted { values[$0] < values[$1] }
        var ranks = [Double](repeating: 0, count: values.count)
        var start = 0
        while start < order.count {
            var end = start + 1
            while end < order.count, values[order[end]] == values[order[start]] { end += 1 }
            for place in order[start..<end] { ranks[place] = Double(start + end - 1) / 2 }
            start = end
        }
        return ranks
    }

    /// The line with the least squares of distances in y.
    public struct Line: Sendable {
        public var slope: Double
        public var intercept: Double
        /// The share of the variance of y that it explains (R²), 0 to 1.
        public var fit: Double
        /// The standard deviation of the distances in y.
        var deviation: Double
    }

    public static func line(through pairs: [(x: Double, y: Double)]) -> Line? {
        guard pairs.count >= 3 else { return nil }
        let (meanX, meanY) = (mean(pairs.map(\.x)), mean(pairs.map(\.y)))
        var (xx, xy, yy) = (0.0, 0.0, 0.0)
        for pair in pairs {
            let (x, y) = (pair.x - meanX, pair.y - meanY)
            xx += x * x
            xy += x * y
            yy += y * y
        }
        guard xx > 0, yy > 0 else { return nil }
        let slope = xy / xx
        let fit = min(1, xy * xy / (xx * yy))
        return Line(
            slope: slope, intercept: meanY - slope * meanX, fit: fit,
            deviation: (max(0, yy - slope * xy) / Double(pairs.count - 2)).squareRoot())
    }

    /// How far shares have moved from what they were: the population stability index. Below 0.1 is called stable, above 0.25 a
    /// shift.
    public static func stabilityIndex(_ counts: [(before: Int, now: Int)]) -> Double {
        let (before, now) = (counts.reduce(0) { $0 + $1.before }, counts.reduce(0) { $0 + $1.now })
        guard before > 0, now > 0 else { return 0 }
        return counts.reduce(0) { sum, count in
            // Half a value where there is none: the logarithm needs something.
            let old = max(0.5, Double(count.before)) / Double(before)
            let new = max(0.5, Double(count.now)) / Double(now)
            return sum + (new - old) * log(new / old)
        }
    }
}
