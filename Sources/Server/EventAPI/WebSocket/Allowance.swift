/// So many at once, and so many a second after that. Times are milliseconds of any clock.
struct Allowance: Sendable {
    private let burst: Double
    private let perSecond: Double
    private var left: Double
    private var seenAt: Int64

    init(burst: Int, perSecond: Double, now: Int64) {
        self.burst = Double(burst)
        self.perSecond = perSecond
        left = self.burst
        seenAt = now
    }

    /// False if nothing is left.
    mutating func take(at now: Int64) -> Bool {
        left = min(burst, left + Double(max(0, now - seenAt)) / 1000 * perSecond)
        seenAt = max(seenAt, now)
        guard left >= 1 else { return false }
        left -= 1
        return true
    }
}
