public import ClusterState
public import Logging
public import Storage
import Synchronization
public import Telemetry

/// Takes the journal entries that decide nothing from this node to PostgreSQL, in batches and never through the log.
public final class JournalRecorder: Sendable {
    private static let bufferBytes = 32 << 20
    private static let batchInterval = Duration.milliseconds(100)
    private static let rememberedMessages = 100_000

    public let policy: JournalPolicy
    /// Nil without PostgreSQL.
    public let store: JournalStore?
    public let clock: @Sendable () -> WallTime
    private let clusterState: @Sendable () -> ClusterState
    private let writer: BufferedWriter<JournalBuffer>
    /// The IDs of messages that are recorded, by a hash of the task and the unredacted message.
    private let messages = Mutex<[Int: String]>([:])
    private let recorded: Counter
    private let logQuota: Mutex<LogQuota>
    private let overQuota: Counter

    public init(
        policy: JournalPolicy, store: JournalStore?, state: @escaping @Sendable () -> ClusterState,
        registry: MetricsRegistry, logger: Logger, clock: @escaping @Sendable () -> WallTime = { .system() }
    ) {
        self.policy = policy
        self.store = store
        self.clock = clock
        clusterState = state
        logQuota = Mutex(LogQuota(limitBytes: policy.logQuotaBytes))
        overQuota = registry.counter(
            "amas_journal_over_quota_total",
            help: "Log lines that this node dropped because their user's quota was used up.")
        recorded = registry.counter(
            "amas_journal_entries_total", help: "Model calls, tool calls and log lines that this node has recorded.")
        let dropped = registry.counter(
            "amas_journal_dropped_total",
            help: "Journal entries that this node dropped because PostgreSQL did not take them in time.")
        writer = BufferedWriter(
            JournalBuffer(limitBytes: Self.bufferBytes),
            settings: .init(rows: "journal entries", destination: "the journal", batchInterval: Self.batchInterval),
            dropped: dropped, logger: logger)
    }

    /// Nil until the state machine version has a journal.
    public func journal(ofStep step: UInt32, attempt: UInt32, of task: TaskKey) -> StepJournal? {
        let state: ClusterState = clusterState()
        guard state.keepsJournal else { return nil }
        let owner: String = state.task(task)?.spec.createdBy ?? ""
        return StepJournal(recorder: self, task: task, owner: owner, step: step, attempt: attempt)
    }

    /// Does not block.
    func record(_ entry: JournalEntry, of task: TaskKey, owner: String, logLines: Int = 0) {
        let lost = writer.add { $0.add(entry, to: task, owner: owner, logLines: logLines) }
        if lost > 0 { messages.withLock { $0 = [:] } }
        if JournalEntry.Kind.listed.contains(entry.kind) { recorded.increment() }
    }

    /// Records a message unless this node has done so before, and returns its ID.
    func record(message: some Hashable, of task: TaskKey, owner: String, entry makeEntry: () -> JournalEntry) -> String
    {
        var hasher = Hasher()
        hasher.combine(task)
        hasher.combine(message)
        let hash = hasher.finalize()
        if let id = messages.withLock({ $0[hash] }) { return id }
        let entry = makeEntry()
        record(entry, of: task, owner: owner)
        messages.withLock { messages in
            if messages.count >= Self.rememberedMessages { messages = [:] }
            messages[hash] = entry.position.id
        }
        return entry.position.id
    }

    /// The entries of a task that PostgreSQL may not have yet.
    public func buffered(of task: TaskKey) -> [JournalEntry] { writer.read { $0.entries(of: task) } }

    /// Writes until it is cancelled, and then once more.
    public func run() async {
        guard let store else { return }
        await writer.run { items throws(StorageError) in try await self.write(items, to: store) }
    }

    private func write(_ items: [JournalBuffer.Item], to store: JournalStore) async throws(StorageError) {
        let used: [StorageAccount: Int] = try await store.logBytes(of: LogQuota.accounts(of: items), in: clusterState())
        // A failed batch is divided again, so its gaps are remembered only after the write.
        var quota: LogQuota = logQuota.withLock { $0 }
        let batch: LogQuota.Batch = quota.divide(items, used: used)
        try await store.write(batch.entries, lines: batch.lines, in: clusterState())
        logQuota.withLock { $0 = quota }
        overQuota.increment(by: batch.droppedLines)
    }
}
