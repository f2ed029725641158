import Synchronization

/// Wrong passwords by source, in this node's memory. A source with too many of them is refused until its time is over,
/// which began with the first.
final class FailureCounts: Sendable {
    private struct Count {
        var failures = 0
        /// Microseconds since 1970.
        var endsAt: UInt64
    }

    private let counts = Mutex<[String: Count]>([:])
    private let limit: Int
    private let microseconds: UInt64
    private let sources: Int

    init(limit: Int, seconds: UInt64, sources: Int) {
        self.limit = limit
        microseconds = seconds * 1_000_000
        self.sources = sources
    }

    /// Nil if the source may try now.
    func secondsToWait(_ source: String, at now: UInt64) -> UInt64? {
        counts.withLock { counts in
            guard var count = counts[source], count.failures >= limit, count.endsAt > now else { return nil }
            // A clock that was set back must not extend the lockout.
            count.endsAt = min(count.endsAt, now + microseconds)
            counts[source] = count
            return (count.endsAt - now) / 1_000_000 + 1
        }
    }

    func forget(_ source: String) { counts.withLock { $0[source] = nil } }

    func note(_ source: String, at now: UInt64) {
        counts.withLock { counts in
            var count = Count(endsAt: now + microseconds)
            if let known = counts[source], known.endsAt > now { count = known }
            count.failures += 1
            counts[source] = count
            guard counts.count > sources else { return }
            counts = counts.filter { $0.value.endsAt > now }
            if counts.count > sources, let first = counts.min(by: { $0.value.endsAt < $1.value.endsAt }) {
                counts[first.key] = nil
            }
        }
    }
}
