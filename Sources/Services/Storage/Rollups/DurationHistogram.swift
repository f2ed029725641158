import Glibc

/// Durations in the bins of the SQL function `duration_bin`.
struct DurationHistogram {
    private static let exactBins: Int = 64
    private static let growth: Double = 1.04
    /// Above the bin of the largest `bigint`.
    private static let bins: Int = 1_100

    private var runs: [Int64] = []

    /// - Parameter pairs: `BIN:RUNS`, separated by spaces. A bin may occur several times, and its runs may be negative.
    mutating func add(_ pairs: String) {
        var (bin, number, sign): (Int, Int64, Int64) = (0, 0, 1)
        func end() {
            if bin < Self.bins {
                if bin >= runs.count { runs += repeatElement(0, count: bin + 1 - runs.count) }
                runs[bin] &+= sign &* number
            }
            (number, sign) = (0, 1)
        }
        for byte in pairs.utf8 {
            switch byte {
            case UInt8(ascii: ":"): (bin, number) = (Int(clamping: number.magnitude), 0)
            case UInt8(ascii: "-"): sign = -1
            case UInt8(ascii: " "): end()
            default: number = number &* 10 &+ Int64(byte & 0x0F)
            }
        }
        end()
    }

    /// The middle of the bin that holds the percentile, which is within 2 % of it. Nil without any run.
    func percentile(_ percent: Int64) -> UInt64? {
        let total = runs.reduce(0, &+)
        var left = (total &* percent &+ 99) / 100
        guard left > 0 else { return nil }
        for (bin, count) in runs.enumerated() {
            left -= count
            guard left <= 0 else { continue }
            if bin < Self.exactBins { return UInt64(bin) }
            let middle = Double(Self.exactBins) * pow(Self.growth, Double(bin - Self.exactBins) + 0.5)
            return UInt64(min(middle.rounded(), Double(Int64.max)))
        }
        return nil
    }
}
