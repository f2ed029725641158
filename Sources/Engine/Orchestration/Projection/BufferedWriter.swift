import Logging
import Storage
import Synchronization
import Telemetry

/// Rows that wait for PostgreSQL. A buffer decides which of them to drop when it is full.
protocol WriteBuffer: Sendable {
    associatedtype Item: Sendable

    var count: Int { get }
    /// The items to write next. It is read from a copy of the buffer, so it may take time.
    var oldestBatch: [Item] { get }

    /// Called before `oldestBatch` is read.
    mutating func closeBatch()
    /// - Parameter items: a batch that has been written.
    mutating func remove(_ items: [Item])
}

/// Takes rows that decide nothing from this node to PostgreSQL, in batches and never through the log.
///
/// It retries a batch until PostgreSQL has accepted it. Rows that the buffer drops meanwhile are counted and logged.
final class BufferedWriter<Buffer: WriteBuffer>: Sendable {
    typealias Write = @Sendable ([Buffer.Item]) async throws(StorageError) -> Void

    struct Settings: Sendable {
        /// What the rows are called in the log, such as "journal entries".
        let rows: String
        /// Where they go, such as "the journal".
        let destination: String
        /// How long rows are collected before a write.
        let batchInterval: Duration
        var retryInterval = Duration.seconds(1)
    }

    private struct State {
        var buffer: Buffer
        var unloggedLosses = 0
    }

    private let settings: Settings
    private let state: Mutex<State>
    private let signal = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let dropped: Counter
    private let logger: Logger

    init(_ buffer: Buffer, settings: Settings, dropped: Counter, logger: Logger) {
        self.settings = settings
        self.dropped = dropped
        self.logger = logger
        state = Mutex(State(buffer: buffer))
    }

    /// Does not block.
    /// - Parameter insert: adds to the buffer, and returns how many rows that has dropped.
    /// - Returns: the number of dropped rows.
    @discardableResult
    func add(_ insert: (inout Buffer) -> Int) -> Int {
        let lost = state.withLock { state in
            let lost = insert(&state.buffer)
            state.unloggedLosses += lost
            return lost
        }
        if lost > 0 { dropped.increment(by: lost) }
        signal.continuation.yield()
        return lost
    }

    func read<Value: Sendable>(_ body: (Buffer) -> Value) -> Value { state.withLock { body($0.buffer) } }

    /// Writes until it is cancelled, and then once more.
    func run(_ write: @escaping Write) async {
        for await _ in signal.stream {
            try? await Task.sleep(for: settings.batchInterval)
            while !Task.isCancelled {
                let isWritten = await writeAll(write)
                logLosses(adding: 0)
                if isWritten { break }
                try? await Task.sleep(for: settings.retryInterval)
            }
        }
        // In a task of its own, because this one is cancelled.
        let isWritten = await Task { await writeAll(write) }.value
        logLosses(adding: isWritten ? 0 : read(\.count))
    }

    /// Writes what is buffered now. False if PostgreSQL did not accept all of it.
    private func writeAll(_ write: Write) async -> Bool {
        var left = read(\.count)
        while left > 0 {
            let batch = state.withLock { state in
                state.buffer.closeBatch()
                return state.buffer
            }.oldestBatch
            guard !batch.isEmpty else { break }
            do throws(StorageError) {
                try await write(batch)
            } catch {
                // The projector reports an outage.
                let level: Logger.Level = if case .failed = error { .warning } else { .debug }
                logger.log(level: level, "cannot write \(settings.rows) to PostgreSQL", metadata: ["error": "\(error)"])
                return false
            }
            state.withLock { $0.buffer.remove(batch) }
            left -= batch.count
        }
        return true
    }

    private func logLosses(adding unwritten: Int) {
        let lost = state.withLock { state in
            defer { state.unloggedLosses = 0 }
            return state.unloggedLosses + unwritten
        }
        guard lost > 0 else { return }
        logger.warning("\(settings.rows) are missing from \(settings.destination)", metadata: ["count": "\(lost)"])
    }
}
