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
        /// The first requests of a loop's next turn have waited in their sockets, which their delay does not show.
        var lateUntil: ContinuousClock.Instant?
        var congestion: (since: ContinuousClock.Instant, last: ContinuousClock.Instant)?
        var lastEnd: ContinuousClock.Instant?
        /// Rises while more than a third of the submissions are rejected, and falls otherwise.
        var pressure: Int = 0
        var arrivals = RecentArrivals()
    }

    /// A backlog that lasts less than this is a burst, and is accepted.
    static let burst: Duration = .milliseconds(250)
    /// If nothing ends for this long, submissions are being held through an election. That is no overload.
    static let stall: Duration = .milliseconds(200)

    /// An overload is over after this long without a rejection that shows it.
    static let recovery: Duration = .seconds(1)
    /// In an overload, a submission that has waited this long for its event loop is rejected. Accepting costs several
    /// times as much, and all the requests behind it would wait for that.
    static let loopDelay: Duration = .milliseconds(5)
    private static let fullPressure: Int = 256

    private let state: Mutex<State> = Mutex(State())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// Counts the submission, and admits it if other users cause most of the load. Congestion does not reject it then,
    /// and the log decides about the budget. If true, call `leave`; otherwise `enter` decides.
    func enterIfSpared(_ user: String, at now: ContinuousClock.Instant = .now) -> Bool {
        state.withLock { state in
            guard state.arrivals.recordAndIsLight(user, at: now), state.pending < 2 * limit else { return false }
            state.pending += 1
            return true
        }
    }

    /// Nil admits the submission; call `leave` when it has been accepted or has failed. A submission that is alone always
    /// reaches the log, which decides exactly.
    /// - Parameters:
    ///   - delay: how long the request has waited for its event loop.
    ///   - hasRoom: whether the budget takes this many tasks.
    func enter(
        at now: ContinuousClock.Instant = .now, after delay: Duration = .zero, hasRoom: (Int) -> Bool
    ) -> Refusal? {
        state.withLock { state in
            if let until = state.overloadedUntil, now < until {
                // Under lasting overload a long queue only adds delay, and takes the log from tasks that could finish.
                if delay >= Self.loopDelay { state.lateUntil = max(state.lateUntil ?? now, now + delay) }
                let isLate: Bool = state.pending > 0 && now < (state.lateUntil ?? now)
                if isLate || state.pending >= max(1, limit / 16) { return reject(.backlog, &state, at: now) }
            } else if isBacklogged(&state, at: now) {
                state.overloadedUntil = now + Self.recovery
                return .backlog
            }
            if state.pending > 0, !hasRoom(state.pending + 1) { return reject(.budget, &state, at: now) }
            state.pressure = max(0, state.pressure - 1)
            state.pending += 1
            return nil
        }
    }

    /// The node rejected a submission that had passed the gate, because its state machine is behind its log.
    func noteCongestion(at now: ContinuousClock.Instant = .now) {
        state.withLock { state in
            let since: ContinuousClock.Instant? = state.congestion.flatMap {
                now - $0.last < Self.recovery ? $0.since : nil
            }
            state.congestion = (since ?? now, now)
            if let since, now - since >= Self.burst { state.overloadedUntil = now + Self.recovery }
        }
    }

    /// A node that is merely at its capacity rejects a few in these ways too, so only many of them mean overload.
    private func reject(_ refusal: Refusal, _ state: inout State, at now: ContinuousClock.Instant) -> Refusal {
        state.pressure = min(Self.fullPressure, state.pressure + 2)
        if state.pressure > Self.fullPressure / 2 { state.overloadedUntil = now + Self.recovery }
        return refusal
    }

    private func isBacklogged(_ state: inout State, at now: ContinuousClock.Instant) -> Bool {
        guard state.pending >= limit else { return false }
        let isMoving: Bool = state.lastEnd.map { now - $0 < Self.stall } ?? false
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
