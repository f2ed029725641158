/// A leaky bucket that is filled by the growth of a replicated token counter, so that it covers all nodes.
struct TokenBucket: Sendable {
    /// After this long, a reading of an earlier month is no longer a late one: the clock was corrected.
    private static let longestReadingDelay = Duration.seconds(2)

    private var month: Int
    private var monthLastSeen: ContinuousClock.Instant
    private var counted: Int
    private var updated: ContinuousClock.Instant
    private(set) var level = 0.0

    init(_ used: Quota.Used, at now: ContinuousClock.Instant) {
        month = used.month
        monthLastSeen = now
        counted = used.tokens
        updated = now
    }

    /// A reading that is older than the last one adds nothing.
    mutating func observe(_ used: Quota.Used, drainingPerMinute rate: Int, at now: ContinuousClock.Instant) {
        level = max(0, level - Double(rate) * ((now - updated) / .seconds(60)))
        updated = now
        if used.month > month {
            month = used.month
            counted = 0
        } else if used.month < month {
            guard now - monthLastSeen > Self.longestReadingDelay else { return }
            month = used.month
            counted = used.tokens
        }
        monthLastSeen = now
        guard used.tokens > counted else { return }
        level += Double(used.tokens - counted)
        counted = used.tokens
    }
}
