import ClusterState
import FoundationEssentials
import Postgres
import Secrets
import Telemetry

/// What the projection of finished tasks writes besides their rows: the journal, and what a resume needs.
struct JournalBatch: Sendable {
    struct FinishedTask: Sendable {
        let key: TaskKey
        let completedAt: WallTime
        var entries: [JournalEntry] = []
        /// Whether what PostgreSQL may keep for an earlier resume, or in the file store, has to be replaced.
        var replacesValues: Bool
        /// Empty if the task can be neither resumed nor backtested.
        var parts: [SealedBytes] = []
        /// The packs of its directory that the parts name.
        var packs: Set<String> = []
        var resumableUntil: WallTime
        /// Nil if PostgreSQL's stream stays as it is.
        var stream: StoredStream?

        /// Nil if there is nothing to write.
        init?(_ task: TaskView, in state: ClusterState, policy: JournalPolicy) throws(PayloadError) {
            let record = task.record
            guard state.keepsJournal, task.status.isTerminal else { return nil }
            // A task that failed while it was being restored keeps what PostgreSQL has.
            let keepsStoredParts = record.isResumable && record.hasRestore
            let hasParts = record.isResumable || record.recordDays > 0
            replacesValues = !keepsStoredParts && (hasParts || record.attempt > 1 || record.checkpointFileBytes > 0)
            guard replacesValues || record.hasStream || record.checkpoints > 0 || record.notes > 0 else { return nil }
            key = task.key
            let completed = state.clock.lifetimeStart(of: record.completedWall)
            completedAt = WallTime(stored: completed)
            let days = record.isResumable ? UInt64(policy.resumeDays) : UInt64(record.recordDays)
            resumableUntil = WallTime(stored: min(completed, 1 << 60) + days * day)
            let state = try state.withHistory(of: task.key)
            let journal = StateJournal(task, in: state, policy: policy)
            for row in journal.rows { entries.append(try journal.entry(row, in: state)) }
            stream = try StreamSQL.stream(of: task, in: state)
            guard hasParts, replacesValues else { return }
            parts = try state.resumeParts(of: task)?.map { SealedBytes(keyID: "", bytes: $0) } ?? []
            if state.machineVersion >= ClusterState.directoriesSince { packs = state.packs(of: task) }
        }

        var bytes: Int {
            let streamBytes: Int = stream?.chunks.reduce(0) { $0 + $1.lines.count } ?? 0
            return entries.reduce(streamBytes) { $0 + $1.bytes } + parts.reduce(0) { $0 + $1.bytes.count }
        }
    }

    /// A statement ends with the part that takes it past this.
    private static let statementBytes = 2 << 20

    private static let resumeRows = RowSet(columns: [
        "tenant": .text, "task_id": .text, "part": .int8, "key_id": .text, "data": .bytea, "expires_at": .timestamptz,
    ])
    private static let endedRows = RowSet(columns: [
        "tenant": .text, "task_id": .text, "completed_at": .timestamptz, "expires_at": .timestamptz,
    ])

    private var tasks: [FinishedTask] = []

    mutating func add(_ task: FinishedTask) { tasks.append(task) }

    /// Without a usable keyring a task gets no parts, so that nothing is stored in the clear by mistake.
    /// Any other failure ends when the members' keyrings agree again, so the batch has to wait.
    mutating func seal(with vault: SecretVault?) async throws(StorageError) -> [(task: TaskKey, problem: SecretError)] {
        guard let vault else { return [] }
        var failures: [(task: TaskKey, problem: SecretError)] = []
        for place in tasks.indices where !tasks[place].parts.isEmpty {
            let task = tasks[place]
            var sealed: [SealedBytes] = []
            do throws(SecretError) {
                for (number, part) in task.parts.enumerated() {
                    let context = JournalStore.context(ofPart: number, of: task.parts.count, task.key)
                    sealed.append(try await vault.seal(part.bytes, context: context))
                }
            } catch {
                guard case .noKeyring = error else { throw .failed(reason: "cannot seal resume data: \(error)") }
                sealed = []
                failures.append((task.key, error))
            }
            tasks[place].parts = sealed
        }
        return failures
    }

    var needsSealing: Bool { tasks.contains { !$0.parts.isEmpty } }

    var statements: [(statement: PostgresStatement, bytes: Int)] {
        let entries = tasks.flatMap { task in task.entries.map { (task: task.key, entry: $0) } }
        let replaced = tasks.filter(\.replacesValues)
        let streams = tasks.compactMap { task in task.stream.map { (task: task.key, stream: $0) } }
        let shown = JournalSQL.writing(entries) + StreamSQL.replacing(streams)
        return shown + (replaced.isEmpty ? [] : replacing(replaced) + storingParts(of: replaced)) + keepingPacks
    }

    /// Lets packs last a day longer than the parts that name them. Several turns can name one pack.
    private var keepingPacks: [(statement: PostgresStatement, bytes: Int)] {
        tasks.filter { !$0.packs.isEmpty }.map { task in
            let later = WallTime(stored: UInt64(task.resumableUntil.microsecondsSince1970) + day)
            let statement = PostgresStatement(
                "UPDATE files SET expires_at = $2 WHERE reference_id = ANY ($1) AND expires_at < $2",
                [.textArray(task.packs.sorted()), .timestamptz(later)])
            return (statement, 0)
        }
    }

    /// Deletes the parts of an earlier failure, and lets large checkpoints last a day longer than the new parts.
    private func replacing(_ tasks: [FinishedTask]) -> [(statement: PostgresStatement, bytes: Int)] {
        let rows: [[PostgresValue]] = tasks.map { task in
            let later = WallTime(stored: UInt64(task.resumableUntil.microsecondsSince1970) + day)
            return [
                .text(task.key.tenant.storable), .text(task.key.id), .timestamptz(task.completedAt),
                .timestamptz(task.parts.isEmpty ? task.completedAt : later),
            ]
        }
        let source = Self.endedRows.source
        return [
            "DELETE FROM task_resumes p USING \(source) WHERE p.tenant = r.tenant AND p.task_id = r.task_id",
            """
            UPDATE files f SET expires_at = r.expires_at FROM \(source)
            WHERE f.kind = 'checkpoint' AND f.tenant = r.tenant AND f.name = r.task_id AND f.sha256 IS NOT NULL
                AND (r.expires_at > r.completed_at OR f.created_at <= r.completed_at)
            """,
        ].map { (PostgresStatement($0, Self.endedRows.values(rows)), 0) }
    }

    private func storingParts(of tasks: [FinishedTask]) -> [(statement: PostgresStatement, bytes: Int)] {
        var groups: [(rows: [[PostgresValue]], bytes: Int)] = []
        for task in tasks {
            for (number, part) in task.parts.enumerated() {
                if groups.last.map({ $0.bytes >= Self.statementBytes }) ?? true { groups.append(([], 0)) }
                groups[groups.count - 1].rows.append([
                    .text(task.key.tenant.storable), .text(task.key.id), .int8(Int64(number)), .text(part.keyID),
                    .bytea(part.bytes), .timestamptz(task.resumableUntil),
                ])
                groups[groups.count - 1].bytes += part.bytes.count
            }
        }
        let sql = "INSERT INTO task_resumes SELECT * FROM \(Self.resumeRows.source)"
        return groups.map { (PostgresStatement(sql, Self.resumeRows.values($0.rows)), $0.bytes) }
    }
}

/// In microseconds.
private let day: UInt64 = 86_400_000_000
