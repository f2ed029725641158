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

    public init(
        policy: JournalPolicy, store: JournalStore?, state: @escaping @Sendable () -> ClusterState,
        registry: MetricsRegistry, logger: Logger, clock: @escaping @Sendable () -> WallTime = { .system() }
    ) {
        self.policy = policy
        self.store = store
        self.clock = clock
        clusterState = state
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
        clusterState().keepsJournal ? StepJournal(recorder: self, task: task, step: step, attempt: attempt) : nil
    }

    /// Does not block.
    func record(_ entry: JournalEntry, of task: TaskKey) {
        let lost = writer.add { $0.add(entry, to: task) }
        if lost > 0 { messages.withLock { $0 = [:] } }
        if JournalEntry.Kind.listed.contains(entry.kind) { recorded.increment() }
    }

    /// Records a message unless this node has done so before, and returns its ID.
    func record(message: some Hashable, of task: TaskKey, entry makeEntry: () -> JournalEntry) -> String {
        var hasher = Hasher()
        hasher.combine(task)
        hasher.combine(message)
        let hash = hasher.finalize()
        if let id = messages.withLock({ $0[hash] }) { return id }
        let entry = makeEntry()
        record(entry, of: task)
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
        await writer.run { [clusterState] items throws(StorageError) in
            try await store.write(items.map { ($0.task, $0.entry) }, in: clusterState())
        }
    }
}
