import Postgres
import Synchronization
import Telemetry

/// Accounts for the writes that a node makes after its last report.
///
/// Their receipts show them as long as the database stays on its timeline. After that, nothing tells whether there
/// were any, so they count as one lost item of the kind `unreported`.
extension DirectWriter {
    private static let heartbeatInterval = Duration.seconds(60)
    /// A writer that stops regularly leaves this receipt. A database that has it also has all earlier writes.
    private static let finalReceipt: Range<Int64> = 0..<1

    /// Notes in the report on which timeline this node writes.
    public func observeTimeline() async throws(StorageError) {
        guard let timeline = try await receipts?.timeline() else { return }
        memory.withLock { memory in
            guard !memory.isClosed else { return }
            memory.report.timeline = timeline
            guard memory.heartbeat.instant.duration(to: .now) >= Self.heartbeatInterval else { return }
            // It stays one heartbeat behind, because rows wait in buffers, above all during an outage.
            memory.report.completeUntil = memory.heartbeat.wall
            memory.heartbeat = (WallTime.system(), ContinuousClock.now)
        }
    }

    /// Call it after the node's last write.
    public func closeReport() {
        memory.withLock { memory in
            memory.isClosed = true
            memory.report.timeline = nil
        }
    }

    /// Records a regular stop in PostgreSQL, because the last nodes of a cluster have no quorum for their reports.
    public func writeFinalReceipt() async throws(StorageError) {
        guard let receipts else { return }
        // The database's owner is checked only after a statement has run, so a read comes before the write.
        _ = try await receipts.rows("SELECT", [])
        let statement = WriteReceipts.adding(Self.finalReceipt, to: WriteReceipts.Key(writer: id, kind: .unreported))
        _ = try await receipts.rows(statement.sql, statement.values)
    }

    /// Completes and closes the reports of other writers that have stopped, and returns those that have changed.
    public func closedReports(where hasStopped: (WriteReport) -> Bool) async throws(StorageError) -> [WriteReport] {
        // Closed reports are included, because a node that is only cut off from the cluster can still write.
        let stopped = reports.filter { $0.writer != id && hasStopped($0) }
        guard !stopped.isEmpty, let receipts else { return [] }
        let found = try await receipts.numbers(of: stopped.map(\.writer))
        // This is read second, so that an unchanged timeline holds for the receipts.
        let timeline = try await receipts.timeline()
        let now = WallTime.system()
        return stopped.compactMap { report -> WriteReport? in
            var closed = report
            closed.timeline = nil
            let period = min(report.completeUntil, now)...now
            for (key, numbers) in found where key.writer == report.writer && key.kind != .unreported {
                let reported = report.histories[key.kind]?.spans.last?.numbers.upperBound ?? 0
                for range in numbers.stored.subtracting(RangeSet(0..<reported)).ranges {
                    closed.histories[key.kind, default: WriteHistory()].add(WriteSpan(numbers: range, period: period))
                }
            }
            if let last = report.timeline, last != timeline {
                closed.histories[.unreported] = WriteHistory(
                    spans: [WriteSpan(numbers: Self.finalReceipt, period: period)])
            }
            return closed == report ? nil : closed
        }
    }
}
