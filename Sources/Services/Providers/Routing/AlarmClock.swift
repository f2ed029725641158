import Synchronization

/// Wakes those who wait for a moment, most of whom are called away before it comes, by one timer of the system for all. To set and
/// cancel one for each request costs more of the processor than to read the request.
///
/// As many may wait as calls are under way.
final class AlarmClock: Sendable {
    private struct Sleeper: Sendable {
        var moment: ContinuousClock.Instant
        var wake: @Sendable () -> Void
    }

    private struct State: Sendable {
        var sleepers: [UInt64: Sleeper] = [:]
        var lastNumber: UInt64 = 0
        var isTicking = false
    }

    private let state = Mutex(State())

    /// Somebody is woken late by no more than this.
    static let tick: Duration = .milliseconds(5)

    var sleeperCount: Int { state.withLock { $0.sleepers.count } }

    /// Wakes everybody: what they wait for may have come early.
    func ring() {
        let sleepers = state.withLock { state in
            defer { state.sleepers = [:] }
            return state.sleepers.values
        }
        for sleeper in sleepers { sleeper.wake() }
    }

    /// Calls `wake` once, when the moment has come or when all are woken. Returns the number for `cancel`.
    func set(for moment: ContinuousClock.Instant, _ wake: @escaping @Sendable () -> Void) -> UInt64 {
        state.withLock { state in
            state.lastNumber += 1
            state.sleepers[state.lastNumber] = Sleeper(moment: moment, wake: wake)
            if !state.isTicking { Task { await self.run() } }
            state.isTicking = true
            return state.lastNumber
        }
    }

    func cancel(_ number: UInt64) { state.withLock { $0.sleepers[number] = nil } }

    /// As long as somebody waits.
    private func run() async {
        var isNeeded = true
        while isNeeded {
            try? await Task.sleep(for: Self.tick)
            let now = ContinuousClock.now
            let due = state.withLock { state in
                let due = state.sleepers.filter { $0.value.moment <= now }
                for number in due.keys { state.sleepers[number] = nil }
                state.isTicking = !state.sleepers.isEmpty
                isNeeded = state.isTicking
                return due.values
            }
            for sleeper in due { sleeper.wake() }
        }
    }
}
