private let origin = ContinuousClock.now

extension Task where Success == Never, Failure == Never {
    /// Sleeps for at most `interval`. Periodic work that uses this wakes together, so an idle process wakes once for all.
    public static func sleep(untilNextMultipleOf interval: Duration) async throws {
        let elapsed = Int(origin.duration(to: .now) / interval)
        try await sleep(until: origin + interval * (elapsed + 1))
    }
}
