import Telemetry

/// Splits a time range into the largest whole units that the rollups have, and the edges that must be read row by row.
struct RollupRange: Equatable {
    struct Part: Equatable {
        var unit: FiguresQuery.Bucket
        /// Microseconds since 1970.
        var time: Range<Int64>
    }

    private(set) var parts: [Part] = []
    private(set) var edges: [Range<Int64>] = []

    /// - Parameter units: largest first.
    init(from: WallTime, to: WallTime, units: [FiguresQuery.Bucket]) {
        split(from.clamped.microsecondsSince1970, to.clamped.microsecondsSince1970, units[...])
    }

    /// What the parts cover together. They are adjacent.
    var covered: Range<Int64> { (parts.first?.time.lowerBound ?? 0)..<(parts.last?.time.upperBound ?? 0) }

    private mutating func split(_ from: Int64, _ to: Int64, _ units: ArraySlice<FiguresQuery.Bucket>) {
        guard from < to else { return }
        guard let unit = units.first else { return edges.append(from..<to) }
        let width = unit.seconds * 1_000_000
        func floor(_ time: Int64) -> Int64 { time - (time % width + width) % width }
        let (start, end) = (floor(from + width - 1), floor(to))
        guard start < end else { return split(from, to, units.dropFirst()) }
        split(from, start, units.dropFirst())
        parts.append(Part(unit: unit, time: start..<end))
        split(end, to, units.dropFirst())
    }
}
