import AnalysisKit

/// When the durations of one route have moved to another level.
struct LatencyShift {
    /// The first of the later durations.
    var position: Int
    var before: Double
    var after: Double

    /// Fewer on one side differ by chance.
    private static let enough = 50
    /// Longer series must be thinned out to so many.
    static let compared = 2_000

    /// The split into before and after where the two differ most (the greatest distance of Kolmogorov and Smirnov), if later
    /// durations are really longer: nearly all of them, by half and by more than a few milliseconds.
    /// - Parameter values: durations in the order of time, in milliseconds.
    init?(_ values: [Double]) {
        guard values.count >= 2 * Self.enough else { return nil }
        let margin = max(1, min(Self.enough, values.count / 4))
        let order = values.indices.sorted { values[$0] < values[$1] }
        func distance(_ split: Int) -> Double {
            var (greatest, earlier) = (0.0, 0)
            for (rank, index) in order.enumerated() {
                if index < split { earlier += 1 }
                if rank + 1 < order.count, values[order[rank + 1]] == values[index] { continue }
                let later = rank + 1 - earlier
                greatest = max(greatest, Double(earlier) / Double(split) - Double(later) / Double(order.count - split))
            }
            return greatest
        }
        var step = max(1, values.count / 20)
        var candidates = margin...(values.count - margin)
        var best = (split: margin, distance: 0.0)
        while true {
            for split in stride(from: candidates.lowerBound, through: candidates.upperBound, by: step) {
                let distance = distance(split)
                if distance > best.distance { best = (split, distance) }
            }
            guard step > 1 else { break }
            candidates = max(margin, best.split - step)...min(values.count - margin, best.split + step)
            step = max(1, step / 10)
        }
        guard best.distance >= 0.5 else { return nil }
        before = Statistics.median(values[..<best.split].sorted())
        after = Statistics.median(values[best.split...].sorted())
        position = best.split
        guard after >= 1.5 * before, after - before >= 10 else { return nil }
    }
}
