public import ClusterState
public import Postgres
public import Secrets
import Telemetry

/// The tables `task_journal`, `task_streams` and `task_resumes`, outside the task projection.
public struct JournalStore: Sendable {
    public enum ResumeError: Error, Sendable {
        case store(StorageError)
        /// Nothing is stored for the task, or it has expired.
        case missing
        case sealed(SecretError)
    }

    static let timeout = Duration.seconds(5)
    static let partsTimeout = Duration.seconds(30)
    private static let expiryBatch = 100
    /// The clock of the node that records an entry can differ from the leader's, which stamps the task.
    private static let skewMicroseconds: Int64 = 2_000_000

    let pool: PostgresPool
    private let writer: DirectWriter

    public init(pool: PostgresPool, writer: DirectWriter? = nil) {
        self.pool = pool
        self.writer = writer ?? DirectWriter(pool: pool)
    }

    /// Safe to repeat. Leaves nothing about a task that was deleted.
    public func write(
        _ entries: [(task: TaskKey, entry: JournalEntry)], lines: [ChargedLine] = [], in state: ClusterState
    )
        async throws(StorageError)
    {
        let cluster: ClusterIdentity = try identity(state)
        // The database's owner is checked only after a statement has run, so a read comes before the write.
        _ = try await pool.rows(
            PostgresStatement("SELECT"), of: cluster, operation: "journal_write", timeout: Self.timeout)
        let writes = JournalSQL.writing(entries).map(\.statement) + (lines.isEmpty ? [] : [JournalSQL.charging(lines)])
        let entries: [(task: TaskKey, entry: JournalEntry)] = entries + lines.map { (task: $0.task, entry: $0.entry) }
        let statements = DeletionSQL.guarding(writes, about: Array(Set(entries.map(\.task))), in: state)
        // A prompt's message has no time of its own.
        let times = entries.filter { $0.entry.kind != .promptMessage }.map {
            $0.entry.endedAt ?? $0.entry.position.startedAt
        }
        var write = DirectWrite(.journalEntries, statements, times: times)
        write.items = entries.count
        try await writer.commit(write, of: cluster, operation: "journal_write", timeout: Self.partsTimeout)
    }

    /// False if PostgreSQL has lost the task's end, or lacks entries from the time in which the task was unfinished.
    public func isComplete(_ task: StoredTask) async throws(StorageError) -> Bool {
        guard !task.isLostInRecovery else { return false }
        let from = WallTime(microsecondsSince1970: task.createdAt.microsecondsSince1970 - Self.skewMicroseconds)
        let until = task.completedAt.map {
            WallTime(microsecondsSince1970: $0.microsecondsSince1970 + Self.skewMicroseconds)
        }
        return try await writer.isComplete(.journalEntries, from: from, until: until)
    }

    /// In the journal's order: up to `limit + 1` entries, or those up to the one that fills a page.
    public func entries(_ query: JournalQuery, of task: TaskKey, in cluster: ClusterIdentity) async throws(StorageError)
        -> [JournalEntry]
    {
        try await entries(JournalSQL.reading(query, of: task), cluster)
    }

    /// The entries that exist at these positions, up to the one that takes them past `bytes`.
    public func entries(
        at positions: [JournalEntry.Position], bytes: Int, of task: TaskKey, in cluster: ClusterIdentity
    )
        async throws(StorageError) -> [JournalEntry]
    {
        try await entries(JournalSQL.reading(positions, of: task, bytes: bytes), cluster)
    }

    private func entries(_ statement: PostgresStatement, _ cluster: ClusterIdentity) async throws(StorageError)
        -> [JournalEntry]
    {
        try await pool.rows(statement, of: cluster, operation: "journal_read", timeout: Self.timeout)
            .decoded(JournalSQL.entry).compactMap(\.self)
    }

    /// The part of a finished task's stream that has this offset, or the nearest one.
    public func stream(of task: TaskKey, from offset: UInt64, in cluster: ClusterIdentity) async throws(StorageError)
        -> StoredStream
    {
        let statement = StreamSQL.reading(from: offset, of: task)
        return try await pool.rows(statement, of: cluster, operation: "journal_read", timeout: Self.timeout)
            .decoded(StreamSQL.decode).first ?? StoredStream()
    }

    // MARK: Resuming

    /// Binds a sealed part to its task and its place.
    static func context(ofPart number: Int, of count: Int, _ task: TaskKey) -> String {
        "resume\0\(task.tenant)\0\(task.id)\0\(number)/\(count)"
    }

    /// The encoded `ResumePart`s of a task, in order.
    /// - Parameter settled: the settled time, to leave out expired parts. By default they are included.
    public func resumeParts(
        of task: TaskKey, in cluster: ClusterIdentity, vault: SecretVault?, unexpiredAt settled: UInt64 = 0
    ) async throws(ResumeError) -> [[UInt8]] {
        let sealed = try await sealedParts(of: task, in: cluster, unexpiredAt: settled)
        guard !sealed.isEmpty else { throw .missing }
        var parts: [[UInt8]] = []
        do throws(SecretError) {
            for (number, part) in sealed.enumerated() {
                let context = Self.context(ofPart: number, of: sealed.count, task)
                parts.append(try await vault?.open(part, context: context) ?? part.bytes)
            }
        } catch {
            throw .sealed(error)
        }
        return parts
    }

    /// The tasks among these whose parts have not expired.
    public func tasksWithParts(among ids: [String], tenant: String, in cluster: ClusterIdentity)
        async throws(StorageError) -> [String]
    {
        let wanted = RowSet(columns: ["tenant": .text, "task_id": .text])
        let statement = PostgresStatement(
            """
            SELECT p.task_id FROM task_resumes p, \(wanted.source)
            WHERE p.tenant = r.tenant AND p.task_id = r.task_id AND p.part = 0 AND p.expires_at > now()
            """, wanted.values(ids.map { [.text(tenant.storable), .text($0)] }))
        return try await pool.rows(statement, of: cluster, operation: "resume_read", timeout: Self.timeout)
            .decoded { row throws(PostgresError) -> String in try row.decode("task_id") }
    }

    func sealedParts(
        of task: TaskKey, in cluster: ClusterIdentity, unexpiredAt settled: UInt64 = 0
    ) async throws(ResumeError) -> [SealedBytes] {
        let statement = PostgresStatement(
            """
            SELECT key_id, data FROM task_resumes
            WHERE tenant = $1 AND task_id = $2 AND expires_at > least(now(), $3::timestamptz) ORDER BY part
            """, [.text(task.tenant.storable), .text(task.id), .timestamptz(WallTime(stored: settled))])
        do throws(StorageError) {
            return try await pool.rows(statement, of: cluster, operation: "resume_read", timeout: Self.partsTimeout)
                .decoded { row throws(PostgresError) in
                    SealedBytes(keyID: try row.decode("key_id"), bytes: try row.decode("data"))
                }
        } catch {
            throw .store(error)
        }
    }

    /// Deletes the parts of some tasks that can no longer be resumed, and returns how many parts.
    public func removeExpiredParts(atWall wall: UInt64, of cluster: ClusterIdentity) async throws(StorageError) -> Int {
        var sql = BoundSQL()
        let isOurs = cluster.ownsDatabase(&sql)
        let time = "least(now(), \(sql.bind(.timestamptz(WallTime(stored: wall))))::timestamptz)"
        // The hour lets a resume finish that was accepted just in time.
        let statement = PostgresStatement(
            """
            DELETE FROM task_resumes WHERE \(isOurs) AND expires_at < \(time) AND (tenant, task_id) IN (
                SELECT tenant, task_id FROM task_resumes WHERE expires_at < \(time) - interval '1 hour'
                ORDER BY expires_at LIMIT \(Self.expiryBatch))
            RETURNING part
            """, sql.values)
        return try await pool.rows(statement, of: cluster, operation: "retention", timeout: Self.partsTimeout).count
    }
}
