import ClusterState
import Postgres
import Synchronization

/// Writes again what PostgreSQL has lost of this node's writes.
extension DirectWriter {
    /// The outcome of one check for one kind, in items.
    public struct Repair: Sendable {
        public let kind: WriteKind
        public var rewritten = 0
        public var lost = 0
        /// The next check continues after a failure.
        public var failure: StorageError?
    }

    private static let rewriteTimeout = Duration.seconds(30)

    /// Compares the receipts with the acknowledged writes, repeats those that have a copy, and marks the rest as lost.
    ///
    /// Copies expire only here, after PostgreSQL was seen to have them, so they outlast an outage of any length.
    public func repair() async throws(StorageError) -> [Repair] {
        let acknowledged = report
        guard !acknowledged.histories.isEmpty, let cluster = activeState.flatMap({ ClusterIdentity($0) }),
            let grace = activeState?.settings.evictionGraceMilliseconds
        else { return [] }
        let expiry = ContinuousClock.now - Duration.milliseconds(grace)
        let receipts = WriteReceipts(pool: pool, cluster: cluster)
        let found = try await receipts.numbers(of: [id])
        var repairs: [Repair] = []
        for kind in WriteKind.allCases {
            guard let history = acknowledged.histories[kind] else { continue }
            let numbers = found[WriteReceipts.Key(writer: id, kind: kind)] ?? WriteReceipts.Numbers()
            var outcome = Repair(kind: kind)
            do throws(StorageError) {
                try await restore(history, found: numbers, receipts, &outcome)
                memory.withLock { $0.retained.remove(kind, writtenBefore: expiry) }
            } catch {
                outcome.failure = error
            }
            repairs.append(outcome)
        }
        return repairs
    }

    private func restore(
        _ history: WriteHistory, found: WriteReceipts.Numbers, _ receipts: WriteReceipts, _ outcome: inout Repair
    ) async throws(StorageError) {
        let key = WriteReceipts.Key(writer: id, kind: outcome.kind)
        if !found.lost.intersection(found.stored).isEmpty { try await receipts.unmarkStored(of: key) }
        let missing = RangeSet(history.spans(outside: found.stored).map(\.numbers))
        guard !missing.isEmpty else { return }
        let copies = memory.withLock { $0.retained.copies(of: key.kind, numbered: missing) }
        let lost = history.spans(outside: found.settled.union(RangeSet(copies.map(\.numbers))))
        if !lost.isEmpty { outcome.lost = try await receipts.markLost(lost, of: key) }
        for copy in copies {
            if let prerequisite = copy.write.prerequisite { try await require(prerequisite, receipts) }
            let transaction = Transaction(
                statements: copy.write.rewrite, receipt: [WriteReceipts.adding(copy.numbers, to: key)],
                acceptsDuplicate: true, operation: "rewrite", timeout: Self.rewriteTimeout)
            _ = try await transaction.run(in: pool, of: receipts.cluster)
            outcome.rewritten += copy.write.items
        }
    }

    private func require(_ prerequisite: DirectWrite.Prerequisite, _ receipts: WriteReceipts) async throws(StorageError)
    {
        switch prerequisite {
        case .files: try await requireSettled(WriteKind.fileParts)
        case .events(let revision):
            let rows = try await receipts.rows(
                "SELECT 1 FROM projection WHERE events_revision >= $1", [.int8(revision)])
            if rows.isEmpty { throw .unavailable(reason: "the task events have not been written again yet") }
        }
    }
}
