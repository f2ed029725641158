/// When one fault happened, in seconds since the drill began.
struct FaultSpan: Codable, Sendable {
    var label: String
    var injected: Double
    var rolledBack = 0.0
    /// The end of the quiet time after it.
    var ended = 0.0
    /// From the beginning of the rollback until every node was healthy; nil if that was not seen.
    var recoverySeconds: Double?
}

/// What one fault cost the requests that were under way between its injection and the next step.
struct FaultImpact: Codable, Sendable {
    var span: FaultSpan
    /// The longest time from a write being due to the first success of that or any later write. A request that is held through
    /// an election does not fail, but it shows here.
    var windowSeconds: Double
    /// Requests, reads among them.
    var failed: Int
    /// The window, or the total outage that would have failed as many requests, whichever is longer.
    var downtimeSeconds: Double

    /// - Parameter rate: requests a second.
    static func of(_ spans: [FaultSpan], on operations: [Operation], rate: Int) -> [FaultImpact] {
        let waits = waits(of: operations)
        let failures = operations.filter { !$0.isGood }
        return spans.sorted { $0.injected < $1.injected }.map { span in
            let window =
                waits.lazy.filter { $0.until >= span.injected && $0.from < span.ended }
                .map { $0.until - max($0.from, span.injected) }.max() ?? 0
            let failed = failures.count { $0.ended >= span.injected && $0.due < span.ended }
            return FaultImpact(
                span: span, windowSeconds: window, failed: failed,
                downtimeSeconds: max(window, Double(failed) / Double(rate)))
        }
    }

    /// For each write that needs a quorum. A repeated creation may be answered from memory, and proves nothing.
    private static func waits(of operations: [Operation]) -> [(from: Double, until: Double)] {
        var created: Set<Int> = []
        let writes = operations.filter(\.isWrite).sorted { $0.due < $1.due }
            .filter { $0.kind != .create || created.insert($0.key).inserted }
        var firstSuccess = operations.map(\.ended).max() ?? 0
        return writes.reversed().map { write in
            if write.isGood { firstSuccess = min(firstSuccess, write.ended) }
            return (write.due, firstSuccess)
        }
    }
}
