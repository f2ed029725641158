/// The backoff before another attempt at a step.
package enum RetryDelay {
    private static let firstMilliseconds: UInt64 = 2_000
    private static let longestMilliseconds: UInt64 = 60_000

    /// It triples with each attempt, so that three attempts outlast the restart of a dependency. Half of it is random,
    /// so that tasks that failed together do not return together.
    package static func milliseconds(after earlierFailures: UInt32) -> UInt64 {
        let delay = (0..<min(earlierFailures, 16)).reduce(firstMilliseconds) { delay, _ in
            min(delay * 3, longestMilliseconds)
        }
        return delay / 2 + .random(in: 0...delay / 2)
    }
}
