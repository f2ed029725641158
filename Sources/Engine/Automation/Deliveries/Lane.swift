import ClusterState

/// What the cluster knows about the destination of one queue of deliveries: its rate limit and its circuit breaker.
struct Lane {
    static let prefix: String = "deliveries/"
    private static let failuresToOpen: Int = 5

    let queue: String
    /// Failures in a row.
    private let failures: Int
    private let limitedUntil: Wall
    private let openUntil: Wall

    init(_ queue: String, in state: ClusterState) {
        let breaker = state.document(.status, "breaker/\(queue)")
        (self.queue, failures, openUntil) = (queue, breaker?.decoded() ?? 0, breaker?.record.dueWall ?? 0)
        limitedUntil = state.document(.status, "limit/\(queue)")?.record.dueWall ?? 0
    }

    /// Then one delivery at a time probes the destination.
    var isBroken: Bool { failures >= Self.failuresToOpen }
    var notBefore: Wall { max(limitedUntil, openUntil) }

    func limit(for delay: Duration, from now: Wall, in transaction: inout Transaction) {
        let until = max(limitedUntil, now.adding(delay))
        transaction.put(
            DocumentRecord("", due: until), in: .status, "limit/\(queue)", lifetime: until.since(now) + .seconds(60))
    }

    /// The breaker stays open for 5 seconds at first, doubling up to 5 minutes.
    func countFailure(at now: Wall, in transaction: inout Transaction) {
        // Requests that were in flight when it opened add nothing.
        guard openUntil <= now else { return }
        let openings = failures + 1 - Self.failuresToOpen
        let until = openings < 0 ? 0 : now.adding(.seconds(min(300, 5 << min(openings, 6))))
        transaction.put(
            DocumentRecord(failures + 1, due: until), in: .status, "breaker/\(queue)", lifetime: .seconds(86_400))
    }

    func closeBreaker(in transaction: inout Transaction) {
        if failures > 0 { transaction.remove(.status, "breaker/\(queue)") }
    }

    /// For a destination that is gone, or has other credentials and so another quota.
    func liftLimit(in transaction: inout Transaction) {
        if limitedUntil > 0 { transaction.remove(.status, "limit/\(queue)") }
    }
}
