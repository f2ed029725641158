import Synchronization

/// Lets a number of tasks go on at once; the others wait in the order in which they came.
final class AsyncSemaphore: Sendable {
    private struct State {
        var free: Int
        var waiting: [CheckedContinuation<Bool, Never>] = []
        /// How many at the front of `waiting` have gone on already.
        var served = 0
    }

    private let state: Mutex<State>
    private let waitingLimit: Int

    init(value: Int, waitingLimit: Int) {
        state = Mutex(State(free: value))
        self.waitingLimit = waitingLimit
    }

    /// Returns true when the caller may go on, who says `signal` at the end; false, at once, if too many wait.
    func wait() async -> Bool {
        await withCheckedContinuation { (waiter: CheckedContinuation<Bool, Never>) in
            let answer: Bool? = state.withLock { state in
                if state.free > 0 {
                    state.free -= 1
                    return true
                }
                guard state.waiting.count - state.served < waitingLimit else { return false }
                state.waiting.append(waiter)
                return nil
            }
            if let answer { waiter.resume(returning: answer) }
        }
    }

    func signal() {
        let next: CheckedContinuation<Bool, Never>? = state.withLock { state in
            guard state.served < state.waiting.count else {
                state.free += 1
                return nil
            }
            let next = state.waiting[state.served]
            state.served += 1
            // Not each time: what is behind has to move.
            if state.served * 2 >= state.waiting.count {
                state.waiting.removeFirst(state.served)
                state.served = 0
            }
            return next
        }
        next?.resume(returning: true)
    }
}
