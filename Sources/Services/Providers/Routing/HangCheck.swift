import Synchronization

/// Finds out with a probe whether a late call's provider hangs, or only needs long for this request.
///
/// A second call beside a slow one is a hedge, which needs an allowance. Beside a hanging one it is a failover. A full
/// server that queues the probe looks like a hanging one until it responds; see ``HedgeAllowance/allowsFailover``.
final class HangCheck: Sendable {
    /// A healthy model responds to a probe sooner.
    private static let longestProbe = Duration.seconds(10)

    let asked: AskedProvider
    private let hangs = Atomic(false)

    /// Starts the probe, and leaves the next provider most of the time until `end`.
    init(_ asked: AskedProvider, router: ProviderRouter, until end: ContinuousClock.Instant) {
        self.asked = asked
        let deadline = ContinuousClock.now + min(Self.longestProbe, (end - .now) / 4)
        Task {
            let responds = await router.isResponsive(asked, until: deadline)
            hangs.store(!responds, ordering: .relaxed)
        }
    }

    var isConfirmed: Bool { hangs.load(ordering: .relaxed) }
}
