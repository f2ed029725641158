import AnalysisKit
import Glibc

/// The distribution of a column of numbers, or of dates as seconds since 1970.
struct NumberSummary: Sendable {
    static let bins: Int = 20

    let count: Int
    /// Always exact.
    let least: Double
    let greatest: Double
    /// The lower quartile, the median and the upper quartile.
    let quartiles: [Double]
    /// Counts in equal bins from `least` to `greatest`; empty if they cannot be divided.
    let histogram: [Int]
    let outliers: Outliers

    var median: Double { quartiles[1] }

    /// Nil without values.
    /// - Parameters:
    ///   - values: all values, or a sample in which each stands for `weight` values. They are reordered.
    ///   - greatest: the greatest of all values, descending.
    ///   - least: the least of all values, ascending.
    @_optimize(speed)
    init?(
        _ values: inout [Double], count: Int, weight: Int, greatest: [(value: Double, line: Int)],
        least: [(value: Double, line: Int)], findsOutliers: Bool
    ) {
        guard let high = greatest.first?.value, let low = least.first?.value else { return nil }
        var weight = weight
        // A sparse column is known in full from its extremes, and may have no value in the sample.
        if weight > 1, count <= greatest.count || values.isEmpty { (values, weight) = (greatest.map(\.value), 1) }
        self.count = count
        (self.least, self.greatest) = (low, high)
        quartiles = Statistics.quantiles([0.25, 0.5, 0.75], of: &values)
        let width = (high - low) / Double(Self.bins)
        var histogram: [Int] = width.isNormal ? Array(repeating: 0, count: Self.bins) : []
        if width.isNormal {
            for value in values { histogram[min(Self.bins - 1, Int((value - low) / width))] += weight }
        }
        self.histogram = histogram
        outliers =
            findsOutliers && count >= Outliers.enough
            ? Outliers(&values, quartiles: quartiles, weight: weight, greatest: greatest, least: least) : Outliers()
    }
}

/// Numbers that lie far from the others of their column.
///
/// Two robust measures must agree: Tukey's fences (1.5 interquartile ranges beyond the quartiles) and the modified
/// z-score of Iglewicz and Hoaglin (0.6745 · distance from the median ÷ median absolute deviation). If more than half
/// of the values are equal, that deviation is 0 and the score is distance ÷ (1.253314 · mean absolute deviation).
struct Outliers: Sendable {
    /// Fewer numbers have no distribution to stand out of.
    static let enough: Int = 12
    /// A greater share of distant values is the column's natural tail.
    private static let rare: Double = 0.02
    private static let usualScore: Double = 3.5

    struct Isolated: Sendable {
        var value: Double
        var line: Int
        /// The nearest value on the other side of the gap.
        var next: Double
        /// Far beyond all other values, as a typing error is.
        var isExtreme: Bool
        /// A value that commonly stands for "unknown", such as -999.
        var isPlaceholder: Bool
    }

    private(set) var count: Int = 0
    /// The outliers that a gap separates from the other values. The rest are the ends of a continuous tail.
    private(set) var isolated: [Isolated] = []
    /// Amounts and durations often spread by factors; then their logarithms are scored.
    private(set) var isOfLogarithms: Bool = false
    private(set) var hasLongTail: Bool = false

    private struct Scale {
        let median: Double
        let fences: (lower: Double, upper: Double)
        /// The distance from the median that has a score of 1.
        var unit: Double = 0
        /// No value this near to the median is an outlier.
        var tolerance: Double = 0
        /// The ratio of two distances that makes a gap. Rare amounts among zeros spread widely.
        var gap: Double = 1.5

        init(_ values: [Double], quartiles: [Double]) {
            let (middle, reach) = (quartiles[1], 1.5 * (quartiles[2] - quartiles[0]))
            (median, fences) = (middle, (quartiles[0] - reach, quartiles[2] + reach))
            guard middle.isFinite else { return }
            var distances = values.map { min(abs($0 - middle), .greatestFiniteMagnitude) }
            unit = Statistics.quantiles([0.5], of: &distances)[0] / 0.6745
            guard unit == 0 else { return }
            gap = 10
            unit = 1.253314 * distances.reduce(0, +) / Double(distances.count)
            // A rare 1 among zeros is a flag, and a 2 among ones is a count.
            if values.allSatisfy({ $0 == $0.rounded() }) { tolerance = 1 }
        }

        @inline(__always)
        func score(_ value: Double) -> Double {
            guard value < fences.lower || value > fences.upper, unit > 0, abs(value - median) > tolerance else {
                return 0
            }
            return abs(value - median) / unit
        }
    }

    init() {}

    /// Whether an isolated value consists of nines, or is a -1 or a repeated 0 below positive values.
    private static func isPlaceholder(_ value: Double, next: Double, isRepeated: Bool) -> Bool {
        if value == -1 || value == 0 { return next > 1 && (value < 0 || isRepeated) }
        let digits: String = DataColumn.exact(abs(value))
        return abs(value) >= 99 && digits.allSatisfy { $0 == "9" || $0 == "." } && abs(value) > 2 * abs(next)
    }

    @_optimize(speed)
    fileprivate init(
        _ values: inout [Double], quartiles: [Double], weight: Int, greatest: [(value: Double, line: Int)],
        least: [(value: Double, line: Int)]
    ) {
        let allowed = max(1, Int(Self.rare * Double(values.count)))
        var scale = Scale(values, quartiles: quartiles)
        var distant = values.count { scale.score($0) > Self.usualScore }
        if distant > allowed, least[0].value > 0 {
            isOfLogarithms = true
            for index in values.indices { values[index] = log(values[index]) }
            let quartiles = Statistics.quantiles([0.25, 0.5, 0.75], of: &values)
            scale = Scale(values, quartiles: quartiles)
            distant = values.count { scale.score($0) > Self.usualScore }
        }
        hasLongTail = distant > allowed
        guard !hasLongTail else {
            // A placeholder may be too frequent to count as an outlier.
            for extremes in [greatest, least] {
                let value = extremes[0].value
                let next = extremes.first { $0.value != value }?.value ?? quartiles[1]
                guard abs(value) >= 999, Self.isPlaceholder(value, next: next, isRepeated: true) else { continue }
                isolated += extremes.prefix { $0.value == value }.map {
                    Isolated(value: value, line: $0.line, next: next, isExtreme: false, isPlaceholder: true)
                }
            }
            count = isolated.count
            return
        }
        // The greatest of n normal values has a score of about √(2 ln n), so a fixed bound flags every large column.
        let bound = max(Self.usualScore, (2 * log(Double(values.count * weight))).squareRoot() + 0.5)
        var isCut = false
        for (extremes, isUpper) in [(greatest, true), (least, false)] {
            let scored = extremes.map { isOfLogarithms ? log($0.value) : $0.value }
            let distances = scored.map { max(0, isUpper ? $0 - scale.median : scale.median - $0) }
            let found = scored.indices.prefix { distances[$0] > 0 && scale.score(scored[$0]) > bound }.count
            /// The last outlier that is this many times as far from the median as the next value.
            func lastBeforeGap(_ factor: Double) -> Int {
                // One value that fills the whole list is a sentinel.
                if found == scored.count, scored.first == scored.last { return found - 1 }
                return (0..<min(found, scored.count - 1)).last { distances[$0] > factor * distances[$0 + 1] } ?? -1
            }
            let (lastIsolated, lastExtreme) = (lastBeforeGap(scale.gap), lastBeforeGap(isOfLogarithms ? 3 : 4))
            // Beside a column of equal values, every other value is infinitely far away.
            let hasSpread = distances.dropFirst(lastExtreme + 1).first != 0
            // Rare amounts among zeros, and values beyond an already long tail, are part of the distribution.
            let isCompact =
                hasSpread && quartiles[1] != 0
                && scored.dropFirst(lastExtreme + 1).prefix(1).allSatisfy { scale.score($0) <= 10 }
            for (rank, (value, line)) in extremes.prefix(lastIsolated + 1).enumerated() {
                let next =
                    extremes.dropFirst(max(rank, lastExtreme) + 1).first { $0.value != value }?.value ?? quartiles[1]
                // A tiny amount is far away only as a logarithm.
                let isExtreme =
                    rank <= lastExtreme && scale.score(scored[rank]) > 10 && isCompact && (isUpper || !isOfLogarithms)
                // Zeros are the end of the scale unless the other values stay far from them.
                let isRepeated = extremes.count { $0.value == value } > 2 && 2 * next > quartiles[1]
                isolated.append(
                    Isolated(
                        value: value, line: line, next: next, isExtreme: isExtreme,
                        isPlaceholder: Self.isPlaceholder(value, next: next, isRepeated: isRepeated)))
            }
            // A frequent placeholder widens the scale so much that it has no high score.
            if found == 0, !isUpper, let value = extremes.first?.value, value <= -999 {
                let next = values.lazy.filter { $0 > value }.min() ?? value
                if Self.isPlaceholder(value, next: next, isRepeated: true) {
                    let placeholders = extremes.prefix { $0.value == value }
                    isolated += placeholders.map {
                        Isolated(value: value, line: $0.line, next: next, isExtreme: false, isPlaceholder: true)
                    }
                    count += values.count { $0 == value } * weight
                }
            }
            count += found
            if found == extremes.count { isCut = true }
        }
        if isCut { count = max(count, weight * values.count { scale.score($0) > bound }) }
    }
}
