public import ClusterState
public import Logging
public import Storage
import Synchronization
public import Telemetry

/// Takes the journal entries that decide nothing from this node to PostgreSQL, in batches and never through the log.
public final class JournalRecorder: Sendable {
    private static let bufferBytes = 32 << 20
    private static let batchBytes = 4 << 20
    private static let batchInterval = Duration.milliseconds(100)
    private static let retryInterval = Duration.seconds(1)
    private static let rememberedMessages = 100_000

    private struct State {
        var buffer = JournalBuffer(limitBytes: JournalRecorder.bufferBytes)
        /// The IDs of messages that are recorded, by a hash of the task and the unredacted message.
        var messages: [Int: String] = [:]
    }

    public let policy: JournalPolicy
    /// Nil without PostgreSQL.
    public let store: JournalStore?
    private let clusterState: @Sendable () -> ClusterState
    private let state = Mutex(State())
    private let signal = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let recorded: Counter
    private let dropped: Counter
    private let logger: Logger

    public init(
        policy: JournalPolicy, store: JournalStore?, state: @escaping @Sendable () -> ClusterState,
        registry: MetricsRegistry, logger: Logger
    ) {
        self.policy = policy
        self.store = store
        self.logger = logger
        clusterState = state
        recorded = registry.counter(
            "amas_journal_entries_total", help: "Model calls, tool calls and log lines that this node has recorded.")
        dropped = registry.counter(
            "amas_journal_dropped_total",
            help: "Journal entries that this node dropped because PostgreSQL did not take them in time.")
    }

    /// Nil until the state machine version has a journal.
    public func journal(ofStep step: UInt32, attempt: UInt32, of task: TaskKey) -> StepJournal? {
        clusterState().keepsJournal ? StepJournal(recorder: self, task: task, step: step, attempt: attempt) : nil
    }

    /// Does not block.
    func record(_ entry: JournalEntry, of task: TaskKey) {
        let lost = state.withLock { state in
            let lost = state.buffer.add(entry, to: task)
            if lost > 0 { state.messages = [:] }
            return lost
        }
        if JournalEntry.Kind.listed.contains(entry.kind) { recorded.increment() }
        if lost > 0 { dropped.increment(by: lost) }
        signal.continuation.yield()
    }

    /// Records a message unless this node has done so before, and returns its ID.
    func record(message: some Hashable, of task: TaskKey, entry makeEntry: () -> JournalEntry) -> String {
        var hasher = Hasher()
        hasher.combine(task)
        hasher.combine(message)
        let hash = hasher.finalize()
        if let id = state.withLock({ $0.messages[hash] }) { return id }
        let entry = makeEntry()
        record(entry, of: task)
        state.withLock { state in
            if state.messages.count >= Self.rememberedMessages { state.messages = [:] }
            state.messages[hash] = entry.position.id
        }
        return entry.position.id
    }

    /// The entries of a task that PostgreSQL may not have yet.
    public func buffered(of task: TaskKey) -> [JournalEntry] { state.withLock { $0.buffer.entries(of: task) } }

    /// Writes until it is cancelled, and then once more.
    public func run() async {
        guard let store else { return }
        for await _ in signal.stream {
            try? await Task.sleep(for: Self.batchInterval)
            while !Task.isCancelled, await !writeAll(to: store) { try? await Task.sleep(for: Self.retryInterval) }
        }
        // In a task of its own, because this one is cancelled.
        _ = await Task { await writeAll(to: store) }.value
    }

    /// Writes what is buffered now. False if PostgreSQL did not take all of it.
    private func writeAll(to store: JournalStore) async -> Bool {
        var bytesLeft = state.withLock { $0.buffer.bytes }
        while bytesLeft > 0 {
            let items = state.withLock { $0.buffer }.oldest(bytes: Self.batchBytes)
            guard !items.isEmpty else { break }
            do throws(StorageError) {
                try await store.write(items.map { ($0.task, $0.entry) }, in: clusterState())
            } catch {
                // The projector reports an outage.
                let level: Logger.Level = if case .failed = error { .warning } else { .debug }
                logger.log(level: level, "cannot write journal entries to PostgreSQL", metadata: ["error": "\(error)"])
                return false
            }
            state.withLock { $0.buffer.remove(items) }
            bytesLeft -= Self.batchBytes
        }
        return true
    }
}
