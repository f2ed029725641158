import ClusterState
import Telemetry

/// Acknowledged items that PostgreSQL lacks, and that are neither written again nor marked as lost yet.
public struct MissingWrites: Sendable {
    public let report: WriteReport
    public let kind: WriteKind
    let spans: [WriteSpan]

    public var count: Int { spans.reduce(0) { $0 + $1.numbers.count } }
}

/// Finds what PostgreSQL lacks of the writes of all nodes.
extension DirectWriter {
    var receipts: WriteReceipts? {
        activeState.flatMap { ClusterIdentity($0) }.map { WriteReceipts(pool: pool, cluster: $0) }
    }

    var reports: [WriteReport] {
        guard let state = activeState else { return [] }
        let others: [WriteReport] = state.documents(tenant, DocumentName.writeReport).compactMap {
            $0.id == id ? nil : WriteReport($0)
        }
        return others + [report]
    }

    public func missing(_ kinds: [WriteKind]) async throws(StorageError) -> [MissingWrites] {
        // The reports are read before the receipts, so that they have no write that the query is too early for.
        let relevant = reports.filter { $0.histories.keys.contains(where: kinds.contains) }
        guard !relevant.isEmpty, let receipts else { return [] }
        let found = try await receipts.numbers(of: relevant.map(\.writer))
        var missing: [MissingWrites] = []
        for report in relevant {
            for kind in kinds {
                let numbers = found[WriteReceipts.Key(writer: report.writer, kind: kind)] ?? WriteReceipts.Numbers()
                let spans = report.histories[kind]?.spans(outside: numbers.settled) ?? []
                if !spans.isEmpty { missing.append(MissingWrites(report: report, kind: kind, spans: spans)) }
            }
        }
        return missing
    }

    /// Gives up the writes of another node, and returns the number of newly marked items.
    public func markLost(_ missing: MissingWrites) async throws(StorageError) -> Int {
        guard let receipts else { return 0 }
        let key = WriteReceipts.Key(writer: missing.report.writer, kind: missing.kind)
        return try await receipts.markLost(missing.spans, of: key)
    }

    /// Throws `unavailable` while a node may still write something of these kinds again.
    func requireSettled(_ kinds: [WriteKind]) async throws(StorageError) {
        guard try await missing(kinds).isEmpty else {
            throw .unavailable(reason: "PostgreSQL has lost recent writes, and the nodes are writing them again")
        }
    }

    /// Whether PostgreSQL has all items from a period. Call it before reading them. A nil bound leaves the period open.
    func isComplete(_ kind: WriteKind, from: WallTime?, until: WallTime?) async throws(StorageError) -> Bool {
        guard let receipts else { return true }
        for span in try await missing([kind, .unreported]).flatMap(\.spans) {
            if let from, span.period.upperBound < from { continue }
            if let until, span.period.lowerBound > until { continue }
            return false
        }
        return try await !receipts.hasLoss(of: kind, from: from, until: until)
    }
}
