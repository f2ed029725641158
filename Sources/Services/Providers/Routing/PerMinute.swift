/// How much of something there was within the last seconds, as a rate for a minute.
struct PerMinute: Sendable {
    private var begin: ContinuousClock.Instant
    private var current = 0
    private var former = 0

    private static let window: Duration = .seconds(10)
    private static let windowsPerMinute = 6

    init(at now: ContinuousClock.Instant) { begin = now }

    mutating func add(_ amount: Int, at now: ContinuousClock.Instant) {
        rotate(at: now)
        current += amount
    }

    /// Of the busier of the last two windows: a burst that has just begun is not averaged away.
    mutating func rate(at now: ContinuousClock.Instant) -> Int {
        rotate(at: now)
        return max(current, former) * Self.windowsPerMinute
    }

    private mutating func rotate(at now: ContinuousClock.Instant) {
        guard now - begin >= Self.window else { return }
        former = now - begin < Self.window * 2 ? current : 0
        current = 0
        begin = now
    }
}
