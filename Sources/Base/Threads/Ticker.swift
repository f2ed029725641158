import Glibc
import Synchronization

/// Calls a function repeatedly on a dedicated thread. A tick costs one context switch, while `Task.sleep` wakes the
/// timer thread and the concurrency pool.
public final class Ticker: Sendable {
    /// When the next tick starts.
    public enum Next: Sendable {
        /// After this time.
        case after(milliseconds: UInt64)
        /// After this time, or at the first `wake` since the start of this tick.
        case idle(milliseconds: UInt64)
    }

    /// A function stored directly in a `Mutex` can gain a reabstraction thunk at each access.
    private struct State {
        var tick: (@Sendable (UInt64) -> Next)?
    }

    /// The lock is held during a tick.
    private let state = Mutex(State())
    private let wakeUp = WakeUp()

    public init() {}

    /// Call it once. `tick` gets the number of earlier ticks, and must not block or call `stop`.
    /// - Returns: false if the thread cannot be created.
    public func start(_ name: String, _ tick: @escaping @Sendable (UInt64) -> Next) -> Bool {
        state.withLock { $0.tick = tick }
        return DedicatedThread.start(name) { [self] in
            var number: UInt64 = 0
            while let next = performTick(number) {
                number += 1
                switch next {
                case .after(let milliseconds): usleep(UInt32(clamping: milliseconds * 1_000))
                case .idle(let milliseconds): wakeUp.wait(milliseconds: milliseconds)
                }
            }
        }
    }

    /// Ends an idle wait. Any thread may call it, and it is cheap while the ticker is not idle.
    public func wake() { wakeUp.signal() }

    /// Waits for a running tick. No tick starts afterwards.
    public func stop() {
        state.withLock { $0.tick = nil }
        wake()
    }

    private func performTick(_ number: UInt64) -> Next? {
        wakeUp.clear()
        return state.withLock { $0.tick?(number) }
    }
}

/// A flag for which one thread can wait. Its timeout uses the monotonic clock, unlike that of a semaphore.
private final class WakeUp: @unchecked Sendable {  // Every access to `isSet` holds `mutex`.
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
    private var isSet = false

    init() {
        pthread_mutex_init(mutex, nil)
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(condition, &attributes)
        pthread_condattr_destroy(&attributes)
    }

    deinit {
        pthread_cond_destroy(condition)
        pthread_mutex_destroy(mutex)
        condition.deallocate()
        mutex.deallocate()
    }

    func clear() {
        pthread_mutex_lock(mutex)
        isSet = false
        pthread_mutex_unlock(mutex)
    }

    func signal() {
        pthread_mutex_lock(mutex)
        isSet = true
        pthread_mutex_unlock(mutex)
        pthread_cond_signal(condition)
    }

    func wait(milliseconds: UInt64) {
        var deadline = timespec()
        clock_gettime(CLOCK_MONOTONIC, &deadline)
        let nanoseconds = deadline.tv_nsec + Int(milliseconds) * 1_000_000
        deadline.tv_sec += nanoseconds / 1_000_000_000
        deadline.tv_nsec = nanoseconds % 1_000_000_000
        pthread_mutex_lock(mutex)
        while !isSet, pthread_cond_timedwait(condition, mutex, &deadline) != ETIMEDOUT {}
        pthread_mutex_unlock(mutex)
    }
}
