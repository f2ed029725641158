import Synchronization

/// Rejects submissions under overload before they are parsed or reach the log, where a rejection costs as much as an
/// accepted task.
final class SubmissionGate: Sendable {
    enum Refusal: String {
        /// More submissions arrive than the log commits.
        case backlog
        /// The admission budget has no room for the submissions that are already under way.
        case budget
    }

    private struct State {
        var pending: Int = 0
        /// Since when `pending` has not been below half the limit, after it had reached it.
        var crowdedSince: ContinuousClock.Instant?
        var overloadedUntil: ContinuousClock.Instant?
        var lastEnd: ContinuousClock.Instant?
    }

    /// A backlog that lasts less than this is a burst, and is accepted.
    static let burst: Duration = .milliseconds(250)
    /// If nothing ends for this long, submissions are being held through an election. That is no overload.
    static let stall: Duration = .milliseconds(200)

    /// An overload is over after this long without a rejection.
    static let recovery: Duration = .seconds(1)

    private let state: Mutex<State> = Mutex(State())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// Nil admits the submission; call `leave` when it has been accepted or has failed. A submission that is alone always
    /// reaches the log, which decides exactly.
    /// - Parameter hasRoom: whether the budget takes this many tasks.
    func enter(at now: ContinuousClock.Instant = .now, hasRoom: (Int) -> Bool) -> Refusal? {
        state.withLock { state in
            if isBacklogged(&state, at: now) {
                state.overloadedUntil = now + Self.recovery
                return .backlog
            }
            if state.pending > 0, !hasRoom(state.pending + 1) { return .budget }
            state.pending += 1
            return nil
        }
    }

    private func isBacklogged(_ state: inout State, at now: ContinuousClock.Instant) -> Bool {
        let isMoving: Bool = state.lastEnd.map { now - $0 < Self.stall } ?? false
        // Under lasting overload a long queue only adds delay, for the rejections too.
        if isMoving, let until = state.overloadedUntil, now < until { return state.pending >= max(1, limit / 4) }
        guard state.pending >= limit else { return false }
        let since: ContinuousClock.Instant = isMoving ? state.crowdedSince ?? now : now
        state.crowdedSince = since
        return now - since >= Self.burst
    }

    func leave(at now: ContinuousClock.Instant = .now) {
        state.withLock { state in
            state.pending -= 1
            state.lastEnd = now
            if state.pending < limit / 2 { state.crowdedSince = nil }
        }
    }
}
