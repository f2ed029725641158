import Synchronization

/// Wakes those who wait for a moment, most of whom are called away before it comes, by one timer of the system for all. To set and
/// cancel one for each request costs more of the processor than to read the request.
///
/// As many may wait as calls are under way.
final class AlarmClock: Sendable {
    private struct Sleeper: Sendable {
        var moment: ContinuousClock.Instant
        var task: CheckedContinuation<Void, Never>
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
        for sleeper in sleepers { sleeper.task.resume() }
    }

    /// Returns when the moment has come, when all are woken, or at once when the task is cancelled.
    func sleep(until moment: ContinuousClock.Instant) async {
        let number = state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { task in
                // Who is cancelled after this look is found by the handler below.
                let mayStay = state.withLock { state in
                    guard !Task.isCancelled else { return false }
                    state.sleepers[number] = Sleeper(moment: moment, task: task)
                    if !state.isTicking { Task { await self.run() } }
                    state.isTicking = true
                    return true
                }
                if !mayStay { task.resume() }
            }
        } onCancel: {
            state.withLock { $0.sleepers.removeValue(forKey: number) }?.task.resume()
        }
    }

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
            for sleeper in due { sleeper.task.resume() }
        }
    }
}
