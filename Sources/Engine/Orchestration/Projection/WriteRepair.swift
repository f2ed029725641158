import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
public import Telemetry
import Threads

/// Notices when PostgreSQL has lost direct writes, has them written again, and reports those that no node still has.
public struct WriteRepair: Sendable {
    private static let interval = Duration.seconds(1)
    private static let leaderInterval = Duration.seconds(2)
    /// How long the leader waits for a node that may be running and writes nothing again.
    private static let rewriteTimeout = Duration.seconds(60)

    /// Another node's missing writes. A change of their count restarts the timeout.
    private struct Backlog: Hashable {
        let writer: String
        let kind: WriteKind
        let count: Int
    }

    private let cluster: Cluster
    private let writer: DirectWriter
    private let saved: SavedWriteReports
    private let rewritten: CounterFamily
    private let lost: CounterFamily
    private let logger: Logger

    public init(
        cluster: Cluster, writer: DirectWriter, saved: SavedWriteReports, registry: MetricsRegistry, logger: Logger
    ) {
        self.cluster = cluster
        self.writer = writer
        self.saved = saved
        self.logger = logger
        let kinds = WriteKind.allCases.map(\.rawValue)
        rewritten = registry.counters(
            "amas_postgres_rewritten_total", help: "Items that PostgreSQL lost and this node has written again.",
            labels: [.known("kind", kinds)])
        lost = registry.counters(
            "amas_postgres_lost_total", help: "Items that PostgreSQL lost and no node could write again.",
            labels: [.known("kind", kinds)])
        registry.gauge(
            "amas_postgres_rewrite_buffer_bytes", help: "Memory for the copies of this node's recent direct writes.",
            unit: .bytes, sampledBy: { Double(writer.retainedBytes) })
    }

    public var duties: [LeaderDuty] {
        let own = LeaderDuty(
            onEveryNode: "write again what PostgreSQL has lost", wakesOn: LeaderDuty.timeOnly,
            timing: .paced(by: Self.interval), progress: ()
        ) { _, _ in
            // The repair reports an outage, and must not depend on this query.
            try? await writer.observeTimeline()
            try await repairOwnWrites()
            return .sleep(Self.interval)
        }
        let others = LeaderDuty(
            name: "check the writes of other nodes in PostgreSQL", wakesOn: LeaderDuty.timeOnly,
            timing: .paced(by: Self.leaderInterval), progress: [Backlog: ContinuousClock.Instant]()
        ) { _, firstSeen in
            try await markAbandonedWrites(&firstSeen)
            return .sleep(Self.leaderInterval)
        }
        return [own, others]
    }

    /// Keeps this node's report in the replicated state current until it is cancelled, and then once more.
    public func publishReports() async {
        while (try? await Task.sleep(untilNextMultipleOf: Self.interval)) != nil {
            await publishReport()
            await saved.publish(beside: writer)
        }
        writer.closeReport()
        // These are tasks of their own, because this one is cancelled.
        let last = Task { await publishReport() }
        let receipt = Task { try await writer.writeFinalReceipt() }
        let timeout = Task {
            try await Task.sleep(for: Self.interval)
            last.cancel()
            receipt.cancel()
        }
        await last.value
        _ = await receipt.result
        timeout.cancel()
    }

    private func publishReport() async {
        let report = cluster.report(of: writer)
        guard !report.isEmpty || writer.publishedReport != nil else { return }
        await publish(report)
    }

    private func publish(_ report: WriteReport) async {
        guard let update = report.update(in: cluster.state, tenant: Cluster.defaultTenant) else { return }
        // After a failure, the next report includes this one.
        _ = try? await cluster.propose(.documentsChanged(update))
    }

    private func repairOwnWrites() async throws(StorageError) {
        let repairs = try await writer.repair()
        for repair in repairs {
            recordLoss(of: repair.lost, repair.kind, node: cluster.identity.node.rawValue)
            guard repair.rewritten > 0 else { continue }
            rewritten.with(repair.kind.rawValue).increment(by: repair.rewritten)
            logger.warning(
                "PostgreSQL lost recent writes; this node has written them again",
                metadata: ["kind": "\(repair.kind.rawValue)", "count": "\(repair.rewritten)"])
        }
        if let failure = repairs.compactMap(\.failure).first { throw failure }
    }

    private func markAbandonedWrites(_ firstSeen: inout [Backlog: ContinuousClock.Instant]) async throws(StorageError) {
        // An outage restarts the timeouts, because no node can write during it.
        let before = firstSeen
        firstSeen = [:]
        for report in try await writer.closedReports(where: hasStopped) { await publish(report) }
        for missing in try await writer.missing(WriteKind.allCases) {
            let backlog = Backlog(writer: missing.report.writer, kind: missing.kind, count: missing.count)
            let since = before[backlog] ?? .now
            if hasRestarted(missing.report) || since.duration(to: .now) >= Self.rewriteTimeout {
                recordLoss(of: try await writer.markLost(missing), missing.kind, node: missing.report.node)
            } else {
                firstSeen[backlog] = since
            }
        }
    }

    private func hasStopped(_ report: WriteReport) -> Bool {
        guard let node = cluster.state.node(NodeID(report.node)) else { return true }
        return node.record.bootID != report.boot || node.status == .left
    }

    private func hasRestarted(_ report: WriteReport) -> Bool {
        // This node's current report has no node ID.
        guard report.node != 0, let record = cluster.state.node(NodeID(report.node))?.record else { return false }
        return record.bootID > report.boot
    }

    private func recordLoss(of count: Int, _ kind: WriteKind, node: UInt64) {
        guard count > 0 else { return }
        lost.with(kind.rawValue).increment(by: count)
        logger.error(
            "PostgreSQL lost writes that no node still has; the table write_losses lists their times",
            metadata: ["kind": "\(kind.rawValue)", "count": "\(count)", "written_by": "\(node)"])
    }
}
