/// How long the last calls took, in buckets of a quarter octave from 1 ms to about a minute: a quantile is at most a fifth
/// too high, and windows of several nodes can be added.
public struct LatencyWindow: Sendable, Hashable, Codable {
    /// The upper end of bucket `n` is 2^(n/4) ms.
    static let bucketCount = 68

    /// Count by bucket; buckets without calls are left out.
    private var recent: [Int: Int] = [:]
    private var former: [Int: Int] = [:]

    public init() {}

    /// Calls that the window holds.
    public var count: Int { recent.values.reduce(0, +) + former.values.reduce(0, +) }

    mutating func add(_ time: Duration) {
        recent[Self.bucket(of: time), default: 0] += 1
    }

    /// Forgets what is older than one to two windows. To be called at the end of each; what is too little to judge by stays.
    mutating func rotate() {
        guard recent.values.reduce(0, +) >= Self.fewestCalls else { return }
        former = recent
        recent = [:]
    }

    private static let fewestCalls = 10

    /// The time within which this share of the calls ended; nil without calls.
    /// - Parameter share: 0 to 1.
    public func quantile(_ share: Double) -> Duration? {
        // Few buckets hold anything. To look up each took longer than all else that is weighed for a request.
        var calls = InlineArray<68, Int>(repeating: 0)
        var total = 0
        for window in [recent, former] {
            for (bucket, more) in window where calls.indices.contains(bucket) {
                calls[bucket] += more
                total += more
            }
        }
        guard total > 0 else { return nil }
        let wanted = max(1, Int((Double(total) * share).rounded(.up)))
        var seen = 0
        for bucket in calls.indices {
            seen += calls[bucket]
            if seen >= wanted { return Self.end(of: bucket) }
        }
        return Self.end(of: Self.bucketCount - 1)
    }

    static func + (left: LatencyWindow, right: LatencyWindow) -> LatencyWindow {
        var sum = left
        sum.recent.merge(right.recent, uniquingKeysWith: +)
        sum.former.merge(right.former, uniquingKeysWith: +)
        return sum
    }

    /// 2^(0/4) to 2^(3/4), in thousandths.
    private static let quarters = [1_000, 1_189, 1_414, 1_682]

    private static func end(of bucket: Int) -> Duration {
        .microseconds(quarters[bucket % 4] << (bucket / 4))
    }

    private static func bucket(of time: Duration) -> Int {
        let microseconds = Int(clamping: Int64(time / .microseconds(1)))
        guard microseconds > 1_000 else { return 0 }
        // The octave by the position of the highest bit, then the quarter within it.
        let octave = Int.bitWidth - 1 - (microseconds / 1_000).leadingZeroBitCount
        let first = octave * 4
        let bucket = (first...first + 4).first { end(of: $0) >= .microseconds(microseconds) } ?? first + 4
        return min(bucket, bucketCount - 1)
    }
}
