/// Counts each user's submissions of the last few seconds, to find who causes an overload.
struct RecentArrivals {
    private static let halfLife = Duration.seconds(2)
    /// After this many half-lives, every count is zero.
    private static let mostHalvings = 32.0

    private var counts: [String: Int] = [:]
    private var total = 0
    private var halvedAt: ContinuousClock.Instant?

    /// Returns whether the user submits less than half as much as the average user. Such users together are less than
    /// half of the load.
    mutating func recordAndIsLight(_ user: String, at now: ContinuousClock.Instant) -> Bool {
        let halvings = Int(min(halvedAt.map { (now - $0) / Self.halfLife } ?? 1, Self.mostHalvings))
        if halvings > 0 {
            counts = counts.mapValues { $0 >> halvings }.filter { $0.value > 0 }
            total = counts.values.reduce(0, +)
            halvedAt = now
        }
        counts[user, default: 0] += 1
        total += 1
        return 2 * counts[user, default: 0] * counts.count < total
    }
}
