/// Tells the seconds since a drill began.
struct DrillClock: Sendable {
    private let start = ContinuousClock.now

    var now: Double { (ContinuousClock.now - start) / .seconds(1) }

    /// - Throws: `CancellationError`.
    func sleep(until second: Double) async throws {
        try Task.checkCancellation()
        if second > now { try await Task.sleep(until: start + .seconds(second), tolerance: .zero) }
    }
}
