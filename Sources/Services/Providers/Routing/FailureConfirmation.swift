/// Decides which failures of a provider count for its circuit breaker on this node.
///
/// A request can provoke a 500 or a timeout. All nodes together therefore count fewer failures than open the circuit,
/// until a probe has failed too.
struct FailureConfirmation: Sendable {
    /// The failures that wait for a probe.
    private(set) var pending = 0
    private var unconfirmed = 0
    private var lastUnconfirmed: ContinuousClock.Instant?
    private var lastFailedProbe: ContinuousClock.Instant?

    func isConfirmed(_ policy: BreakerPolicy, at now: ContinuousClock.Instant) -> Bool {
        lastFailedProbe.map { now - $0 < policy.window } ?? false
    }

    /// Returns false if the failure counts only after a failed probe.
    /// - Parameter followsSuccess: whether the provider's last outcome was a success.
    mutating func admitFailure(
        followsSuccess: Bool, _ policy: BreakerPolicy, nodes: Int, at now: ContinuousClock.Instant
    ) -> Bool {
        if isConfirmed(policy, at: now) { return true }
        if followsSuccess, let lastUnconfirmed, now - lastUnconfirmed >= policy.window { unconfirmed = 0 }
        let fewestByRate = (policy.fewestCalls * policy.errorPercent + 99) / 100
        guard unconfirmed < (min(policy.failuresInRow, fewestByRate) - 1) / nodes else {
            pending += 1
            return false
        }
        unconfirmed += 1
        lastUnconfirmed = now
        return true
    }

    mutating func settlePendingFailure() { pending = max(0, pending - 1) }

    mutating func probeFailed(at now: ContinuousClock.Instant) { lastFailedProbe = now }
}
