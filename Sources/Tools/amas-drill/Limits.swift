/// Every bound of a drill. The waits promise no speed: they turn a hang into a failure.
enum Limits {
    /// Requests that wait for an answer. One more is not sent, and counts as failed.
    static let requestsInFlight = 4_096
    /// Requests of one workload in all, which stay in memory. The drill fails if it needs more.
    static let requests = 2_000_000
    /// Packets that an impaired link holds back. More are dropped, as by a router.
    static let delayedPackets = 16_384
    /// Of the final reads, those that run at once.
    static let concurrentReads = 8
    /// Violations of one gate that a report quotes; all are counted.
    static let quotedViolations = 5
    /// Writes that must be acknowledged to show that a cluster makes progress.
    static let writesForProgress = 20

    /// For a condition: a leader, progress under a fault, the end of a process.
    static let wait = Duration.seconds(60)
    /// Between two looks at a condition.
    static let poll = Duration.milliseconds(100)
    /// For a script, the start of a cluster included.
    static let script = Duration.seconds(180)
    /// For the answer to a question of the drill itself, which is not part of the load.
    static let probeSeconds: Int64 = 2
    /// For a WebSocket; its client then resumes on a new one.
    static let socketSeconds: Int64 = 3_600
    /// For a client of the metrics port.
    static let scrapeSeconds: Int64 = 10
}
