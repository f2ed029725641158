public import ClusterState
public import Postgres

/// Reads the audit chain from PostgreSQL, and finds whether anybody has changed it there.
public final class AuditQueries: Sendable {
    let pool: PostgresPool
    let limits: StorageLimits

    public init(pool: PostgresPool, limits: StorageLimits = StorageLimits()) {
        self.pool = pool
        self.limits = limits
    }

    /// A page of records. The newest come a moment after they were written to the log.
    ///
    /// - Throws: `invalidQuery`, `unavailable`, `foreignDatabase`, `newerGeneration`, `notMigrated`, `failed`.
    public func records(
        _ query: AuditQuery, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [StoredAuditRecord] {
        guard (1...limits.pageRecords).contains(query.limit) else { throw .invalidQuery(field: "limit") }
        let rows = try await pool.rows(
            query.statement(generation: cluster.generation), of: cluster, operation: "audit_read",
            timeout: limits.readDeadline)
        return try rows.decoded { (row) throws(PostgresError) in try StoredAuditRecord(row) }
    }

    /// Whether PostgreSQL has lost records that the state knows to be written, and has not got them again.
    public func isBehind(_ state: ClusterState) async throws(StorageError) -> Bool {
        guard let cluster = ClusterIdentity(state) else { return false }
        return try await last(of: cluster)?.number ?? 0 < state.auditHead.persistedNumber
    }

    /// What was done after a record, by its generation or a later one, oldest first: also what is no part of the chain any more.
    ///
    /// - Parameter cluster: as the database has it.
    /// - Throws: what `records` throws.
    public func lines(
        exceptActions actions: [String], afterRecord number: UInt64, generation: UInt16, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [String] {
        let sql = """
            SELECT generation, number, line FROM audit_logs
            WHERE action <> ALL ($1) AND result = 'done' AND number > $2 AND (generation, number) > ($3::integer, $4)
            ORDER BY generation, number LIMIT $5
            """
        var (lines, last): ([String], [PostgresValue]) = ([], [.int8(Int64(generation)), .int8(0)])
        while true {
            let values: [PostgresValue] = [.textArray(actions), .int8(Int64(clamping: number))]
            let rows = try await pool.rows(
                PostgresStatement(sql, values + last + [.int8(Int64(limits.pageRecords))]), of: cluster,
                operation: "audit_read", timeout: limits.figuresDeadline)
            lines += try rows.decoded { (row) throws(PostgresError) -> String in
                last = [.int8(Int64(try row.decode("generation", as: Int.self))), .int8(try row.decode("number"))]
                return try row.decode("line")
            }
            if rows.count < limits.pageRecords { return lines }
        }
    }

    /// Reads the chain, a page at a time: from PostgreSQL, and behind that what only the state has yet.
    ///
    /// - Parameters:
    ///   - number: of a record in PostgreSQL, which is taken on trust with all before it; 0 for the whole chain.
    ///   - live: gives the state, asked for once PostgreSQL was. It must cover everything that was committed before, as
    ///     a read of a quorum does: records behind its end are taken for ones that somebody has put there.
    ///   - voucher: what a line says about those before it.
    /// - Throws: what `records` and `live` throw.
    public func verify(
        of cluster: ClusterIdentity, after number: UInt64 = 0,
        against live: () async throws(StorageError) -> ClusterState,
        voucher: (_ line: String) async -> AuditVoucher = { _ in .none }
    ) async throws(StorageError) -> AuditVerdict {
        var origin = AuditPlace.start
        if number > 0 {
            let record = try await first(after: number - 1, of: cluster)
            guard let record, record.number == number, let hash = StateHash(bytes: record.hash) else {
                return AuditVerdict(AuditWalk(), AuditFault(.missing, at: number), nextPresent: record?.number)
            }
            origin = AuditPlace(number: number, hash: hash)
        }
        let last = try await last(of: cluster)
        var check = AuditCheck(of: try await live(), last: last, after: origin)
        let fault = try await fault(&check, cluster, voucher)
        guard let fault, fault.reason == .missing else { return AuditVerdict(check.walk, fault, nextPresent: nil) }
        return AuditVerdict(check.walk, fault, nextPresent: try await first(after: fault.number, of: cluster)?.number)
    }

    private func first(
        after number: UInt64, of cluster: ClusterIdentity
    ) async throws(StorageError) -> StoredAuditRecord? {
        try await records(AuditQuery(.oldestFirst, limit: 1, after: number), of: cluster).first
    }

    private func fault(
        _ check: inout AuditCheck, _ cluster: ClusterIdentity, _ voucher: (String) async -> AuditVoucher
    ) async throws(StorageError) -> AuditFault? {
        reading: while !check.isAtEnd {
            let query = AuditQuery(.oldestFirst, limit: limits.pageRecords, after: check.walk.place.number)
            let page = try await records(query, of: cluster)
            for record in page where !check.isAtEnd {
                switch check.take(record) {
                case .sound:
                    if let fault = check.walk.heed(await voucher(record.line)) { return fault }
                case .superseded: break reading
                case .fault(let fault): return fault
                }
            }
            if page.count < limits.pageRecords { break }
        }
        if let fault = await check.takeLive(voucher) { return fault }
        guard check.hasMore else { return nil }
        return try await first(after: check.walk.place.number, of: cluster).map {
            AuditFault(.unexpected, at: $0.number)
        }
    }

    /// The last record of the newest generation; nil if there is none.
    private func last(of cluster: ClusterIdentity) async throws(StorageError) -> AuditCheck.Last? {
        let rows = try await pool.rows(
            PostgresStatement(
                "SELECT generation, number FROM audit_logs ORDER BY generation DESC, number DESC LIMIT 1"),
            of: cluster, operation: "audit_end", timeout: limits.readDeadline)
        return try rows.decoded { (row) throws(PostgresError) in
            AuditCheck.Last(generation: try row.unsigned("generation"), number: try row.unsigned("number"))
        }.first
    }
}
