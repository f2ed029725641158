import ClusterState
import Orchestration
import Synchronization

/// Wakes the readers of a task's stream when the stream or the task changes.
final class StreamSignals: Sendable {
    private struct State {
        var next = 0
        var readers: [TaskKey: [Int: AsyncStream<Void>.Continuation]] = [:]
        var isClosed = false
    }

    private let state = Mutex(State())

    /// Calls the body with a sequence that has one element at once and one after each change. It ends when the node drains.
    func watching<Value>(_ key: TaskKey, _ body: (AsyncStream<Void>) async throws -> Value) async rethrows -> Value {
        let (signals, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        continuation.yield()
        let number = state.withLock { state in
            state.next += 1
            state.readers[key, default: [:]][state.next] = continuation
            if state.isClosed { continuation.finish() }
            return state.next
        }
        defer {
            state.withLock { state in
                state.readers[key]?[number] = nil
                if state.readers[key]?.isEmpty == true { state.readers[key] = nil }
            }
        }
        return try await body(signals)
    }

    func notify(_ batch: AppliedBatch) {
        guard !batch.isRestored else { return wakeAll() }
        let readers = state.withLock { $0.readers }
        guard !readers.isEmpty else { return }
        for applied in batch.applied {
            for key in applied.changedStreams + applied.changedTasks {
                for (_, reader) in readers[key] ?? [:] { reader.yield() }
            }
        }
    }

    /// Lets every reader check its credential and its timers.
    func wakeAll() {
        for reader in all { reader.yield() }
    }

    func close() {
        state.withLock { $0.isClosed = true }
        for reader in all { reader.finish() }
    }

    private var all: [AsyncStream<Void>.Continuation] { state.withLock { $0.readers }.values.flatMap { $0.values } }
}
