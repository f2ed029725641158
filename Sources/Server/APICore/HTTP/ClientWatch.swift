import NIOCore
import Synchronization

/// Cancels what is done for a client that has gone away: `RequestGuard` has one in hand while such work lasts.
final class ClientWatch: Sendable {
    private let cancellation: Mutex<(@Sendable () -> Void)?>

    private init(_ cancel: @escaping @Sendable () -> Void) {
        cancellation = Mutex(cancel)
    }

    /// Runs the work as a part of the current task, the connection's own: once cancelled it answers nobody any more.
    static func run<Value>(on channel: any Channel, _ work: () async throws -> Value) async rethrows -> Value {
        try await withUnsafeCurrentTask { task in
            // A task may be cancelled from anywhere as long as it runs, and this one runs until `end`.
            nonisolated(unsafe) let task = task
            let watch = ClientWatch { task?.cancel() }
            channel.triggerUserOutboundEvent(watch, promise: nil)
            defer { watch.end() }
            return try await work()
        }
    }

    /// Under the lock, so that the task cannot end meanwhile.
    func clientIsGone() {
        cancellation.withLock { cancel in
            cancel?()
            cancel = nil
        }
    }

    private func end() { cancellation.withLock { $0 = nil } }
}
