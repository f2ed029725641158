public import ClusterState
public import Postgres
import Synchronization
import Telemetry

/// Commits a node's writes of data that only PostgreSQL holds, and keeps copies for the case that it loses them.
///
/// Each transaction adds the numbers of its items to `write_receipts`. An acknowledged number that is absent there was
/// therefore lost, whether by a failover, a point-in-time recovery or an old dump.
public final class DirectWriter: Sendable {
    public typealias Preparation = @Sendable (DirectWriter) async throws(StorageError) -> Void

    struct Memory {
        var report: WriteReport
        var retained: RetainedWrites
        var nextNumbers: [WriteKind: Int64] = [:]
        /// The next value of the report's `completeUntil`, and when it was taken.
        var heartbeat = (wall: WallTime.system(), instant: ContinuousClock.now)
        var isClosed = false
    }

    let id: String
    let pool: PostgresPool
    let tenant: String
    let memory: Mutex<Memory>
    private let clusterState: @Sendable () -> ClusterState?
    private let beforeWrite: Preparation?

    /// - Parameters:
    ///   - tenant: the tenant under which the nodes store their reports.
    ///   - state: while it returns nil, writes get neither receipts nor copies.
    ///   - beforeWrite: runs before each write that gets a receipt.
    public init(
        pool: PostgresPool, limitBytes: Int = 0, tenant: String = "",
        state: @escaping @Sendable () -> ClusterState? = { nil }, beforeWrite: Preparation? = nil
    ) {
        let id = FileStore.randomName()
        self.id = id
        self.pool = pool
        self.tenant = tenant
        memory = Mutex(Memory(report: WriteReport(writer: id), retained: RetainedWrites(limitBytes: limitBytes)))
        clusterState = state
        self.beforeWrite = beforeWrite
    }

    public var report: WriteReport { memory.withLock { $0.report } }

    /// This writer's report as the replicated state has it.
    public var publishedReport: WriteReport? {
        activeState?.document(tenant, DocumentName.writeReport, id).flatMap { WriteReport($0) }
    }

    public var retainedBytes: Int { memory.withLock { $0.retained.bytes } }

    /// Nil until the state machine version has receipts.
    var activeState: ClusterState? { clusterState().flatMap { $0.supportsRewrites ? $0 : nil } }

    /// Returns the result of each statement, or none for an accepted duplicate.
    @discardableResult
    func commit(
        _ write: DirectWrite, of cluster: ClusterIdentity, operation: StaticString, timeout: Duration
    ) async throws(StorageError) -> [PostgresRows] {
        var transaction = Transaction(
            statements: write.statements, acceptsDuplicate: write.acceptsDuplicate, operation: operation,
            timeout: timeout)
        guard activeState != nil, write.items > 0 else { return try await transaction.run(in: pool, of: cluster) }
        try await beforeWrite?(self)
        let numbers = reserveNumbers(for: write)
        transaction.receipt = [WriteReceipts.adding(numbers, to: WriteReceipts.Key(writer: id, kind: write.kind))]
        var results: [PostgresRows] = []
        do throws(StorageError) {
            results = try await transaction.run(in: pool, of: cluster)
        } catch {
            guard error == .notMigrated else { throw error }
            // This read waits for the migration that follows an upgrade.
            _ = try await WriteReceipts(pool: pool, cluster: cluster).numbers(of: [])
            results = try await transaction.run(in: pool, of: cluster)
        }
        let copy = RetainedWrites.Copy(of: write, numbers: numbers, at: .now)
        let span = WriteSpan(numbers: numbers, period: write.period)
        memory.withLock { memory in
            memory.report.histories[write.kind, default: WriteHistory()].add(span)
            memory.retained.add(copy)
        }
        return results
    }

    private func reserveNumbers(for write: DirectWrite) -> Range<Int64> {
        memory.withLock { memory in
            let first = memory.nextNumbers[write.kind] ?? 0
            let end = first + Int64(write.items)
            memory.nextNumbers[write.kind] = end
            return first..<end
        }
    }
}

extension DirectWriter {
    struct Transaction {
        var statements: [PostgresStatement]
        var receipt: [PostgresStatement] = []
        var acceptsDuplicate: Bool
        let operation: StaticString
        let timeout: Duration

        func run(in pool: PostgresPool, of cluster: ClusterIdentity) async throws(StorageError) -> [PostgresRows] {
            let all = [PostgresStatement(ProjectionRow.identity)] + statements + receipt
            let results: [PostgresRows]
            do throws(PostgresError) {
                results = try await pool.pipeline(all, operation: operation, timeout: timeout)
            } catch {
                guard acceptsDuplicate, case .uniqueViolation = error else { throw StorageError(error) }
                var onlyReceipt = self
                onlyReceipt.statements = []
                onlyReceipt.acceptsDuplicate = false
                return try await onlyReceipt.run(in: pool, of: cluster)
            }
            try ProjectionRow.check(results[0], cluster)
            return Array(results.dropFirst().prefix(statements.count))
        }
    }
}
