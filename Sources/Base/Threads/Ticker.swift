import Glibc
import Synchronization

/// Calls a function at a short interval on a dedicated thread. A tick costs one context switch, while `Task.sleep`
/// wakes the timer thread and the concurrency pool.
public final class Ticker: Sendable {
    /// A function stored directly in a `Mutex` can gain a reabstraction thunk at each access.
    private struct State {
        var tick: (@Sendable (UInt64) -> Void)?
    }

    /// The lock is held during a tick.
    private let state = Mutex(State())

    public init() {}

    /// Call it once. `tick` gets the number of earlier ticks, and must not block or call `stop`.
    /// - Returns: false if the thread cannot be created.
    public func start(
        _ name: String, intervalMilliseconds: UInt64, _ tick: @escaping @Sendable (UInt64) -> Void
    ) -> Bool {
        state.withLock { $0.tick = tick }
        return DedicatedThread.start(name) { [self] in
            var number: UInt64 = 0
            while performTick(number) {
                number += 1
                usleep(UInt32(clamping: intervalMilliseconds * 1_000))
            }
        }
    }

    /// Waits for a running tick. No tick starts afterwards.
    public func stop() { state.withLock { $0.tick = nil } }

    private func performTick(_ number: UInt64) -> Bool {
        state.withLock { state in
            state.tick?(number)
            return state.tick != nil
        }
    }
}
