import Glibc

/// A moment on the machine's monotonic clock.
struct MonotonicTime: Comparable, Sendable {
    var microseconds: UInt64

    static var now: MonotonicTime {
        var moment = timespec()
        clock_gettime(CLOCK_MONOTONIC, &moment)
        return MonotonicTime(microseconds: UInt64(moment.tv_sec) * 1_000_000 + UInt64(moment.tv_nsec) / 1000)
    }

    static func < (left: MonotonicTime, right: MonotonicTime) -> Bool { left.microseconds < right.microseconds }
    func adding(milliseconds: UInt64) -> MonotonicTime {
        MonotonicTime(microseconds: microseconds + milliseconds * 1000)
    }
    /// The next multiple of the interval. Periodic timers that use it expire together and share a wake-up.
    func nextMultiple(ofMilliseconds interval: UInt64) -> MonotonicTime {
        let step = max(1, interval * 1000)
        return MonotonicTime(microseconds: (microseconds / step + 1) * step)
    }
    func milliseconds(since earlier: MonotonicTime) -> UInt64 {
        self > earlier ? (microseconds - earlier.microseconds) / 1000 : 0
    }
}

/// Microseconds since 1970 by the system clock. A running server uses its `AgreedClock` instead.
func wallTimeMicroseconds() -> UInt64 {
    var moment = timespec()
    clock_gettime(CLOCK_REALTIME, &moment)
    return UInt64(moment.tv_sec) * 1_000_000 + UInt64(moment.tv_nsec) / 1000
}

/// The CPU time that the calling thread has used. It stands still while the thread waits or the process is paused.
func threadCPUMicroseconds() -> UInt64 {
    var used = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used)
    return UInt64(used.tv_sec) * 1_000_000 + UInt64(used.tv_nsec) / 1000
}
