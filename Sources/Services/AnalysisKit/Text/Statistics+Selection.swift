extension Statistics {
    /// The same values as `quantile`, found by selection in linear expected time.
    /// - Parameter values: not empty and without NaN, in any order. They are reordered.
    public static func quantiles(_ shares: [Double], of values: inout [Double]) -> [Double] {
        let last = values.count - 1
        let ranks = Set(shares.map { Int($0 * Double(last)) }.flatMap { [$0, min($0 + 1, last)] }).sorted()
        var seed: UInt64 = 1
        values.withUnsafeMutableBufferPointer { select(ranks[...], in: 0..<last + 1, of: $0, seed: &seed) }
        return shares.map { quantile($0, of: values) }
    }

    /// Moves the values with these ranks to the positions that they have in sorted order.
    private static func select(
        _ ranks: ArraySlice<Int>, in range: Range<Int>, of values: UnsafeMutableBufferPointer<Double>,
        seed: inout UInt64
    ) {
        guard !ranks.isEmpty, range.count > 1 else { return }
        func draw() -> Double {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return values[range.lowerBound + Int(seed >> 33) % range.count]
        }
        let (first, second, third) = (draw(), draw(), draw())
        let pivot = max(min(first, second), min(max(first, second), third))
        let lower = partition(range, of: values, below: pivot)
        // The pivot is the minimum: split off its repeats, or no progress is made.
        let upper = lower == range.lowerBound ? partition(range, of: values, below: pivot.nextUp) : lower
        guard upper > range.lowerBound else { return }
        select(ranks.prefix { $0 < lower }, in: range.lowerBound..<lower, of: values, seed: &seed)
        select(ranks.drop { $0 < upper }, in: upper..<range.upperBound, of: values, seed: &seed)
    }

    /// Lomuto's scheme without a branch: comparisons with a pivot cannot be predicted.
    private static func partition(
        _ range: Range<Int>, of values: UnsafeMutableBufferPointer<Double>, below bound: Double
    ) -> Int {
        var (split, index) = (range.lowerBound, range.lowerBound)
        while index < range.upperBound {
            let value = values[index]
            values[index] = values[split]
            values[split] = value
            split &+= value < bound ? 1 : 0
            index &+= 1
        }
        return split
    }
}
