import NIOCore
import Synchronization

/// Cancels what is done for a client that has gone away: `RequestGuard` has one in hand while such work lasts.
final class ClientWatch: Sendable {
    /// The connection of a request that may wait, and whose handler is not cancelled as a whole.
    @TaskLocal static var waitingClient: (any Channel)?

    /// Whether the request may take as long as a model does.
    let extendsTimeout: Bool
    private let cancellation: Mutex<(@Sendable () -> Void)?>

    private init(extendsTimeout: Bool = true, _ cancel: @escaping @Sendable () -> Void) {
        self.extendsTimeout = extendsTimeout
        cancellation = Mutex(cancel)
    }

    /// Ends a wait of the current request when its client disconnects. What the request changes is never interrupted.
    static func cancelWithClient(_ wait: Task<some Sendable, Never>) {
        waitingClient?.triggerUserOutboundEvent(ClientWatch(extendsTimeout: false) { wait.cancel() }, promise: nil)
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
