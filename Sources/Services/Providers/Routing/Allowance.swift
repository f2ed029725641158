/// So much a minute, evenly: a token bucket. A value without a clock.
struct Allowance: Sendable {
    private var level: Double
    private var moment: ContinuousClock.Instant
    private var perMinute: Double

    /// Of the minute's allowance, what may be used at once after a rest. Providers judge by the second as well.
    private static let burstShare = 1.0 / 12

    init(perMinute: Int, at now: ContinuousClock.Instant) {
        self.perMinute = Double(perMinute)
        moment = now
        level = max(1, self.perMinute * Self.burstShare)
    }

    private var capacity: Double { max(1, perMinute * Self.burstShare) }

    /// Another share of the limit. What has been used stays used.
    mutating func change(perMinute: Int, at now: ContinuousClock.Instant) {
        level = level(at: now)
        moment = now
        self.perMinute = Double(perMinute)
        level = min(level, capacity)
    }

    /// How long until `amount` may be used; nil if that is now. More than the bucket holds may be used when it is full.
    func wait(for amount: Int, at now: ContinuousClock.Instant) -> Duration? {
        let (level, needed) = (level(at: now), min(Double(amount), capacity))
        guard level < needed else { return nil }
        guard perMinute > 0 else { return .seconds(60) }
        return .seconds((needed - level) * 60 / perMinute)
    }

    /// May go below zero, by a minute's allowance at most: later uses then wait longer. A negative amount is given back.
    mutating func use(_ amount: Int, at now: ContinuousClock.Instant) {
        level = max(min(level(at: now) - Double(amount), capacity), -perMinute)
        moment = now
    }

    private func level(at now: ContinuousClock.Instant) -> Double {
        min(capacity, level + (now - moment) / .seconds(60) * perMinute)
    }
}
