import Orchestration
import Synchronization

/// Requests that wait for a task (`Prefer: wait`, event streams): counted, and ended when the client disconnects or the
/// node drains.
package final class Waits: Sendable {
    /// The user against whose share the waits of the current request count.
    @TaskLocal static var owner: String = ""

    private struct State {
        var shares: SharedCount = SharedCount()
        var next: UInt64 = 0
        /// By number.
        var waiting: [UInt64: Wait] = [:]
        var isClosed = false
    }

    private struct Wait: Sendable {
        var isWanted: @Sendable () -> Bool
        var end: @Sendable () -> Void = {}
    }

    private let state = Mutex(State())

    package init() {}

    /// Runs `body`, which ends early when its task is cancelled. Nil beyond the user's share and after `close`.
    /// - Parameter isWanted: asked by `check` as long as it lasts.
    package func run<Value: Sendable>(
        limit: Int, while isWanted: @escaping @Sendable () -> Bool = { true },
        _ body: @escaping @Sendable () async -> Value
    ) async -> Value? {
        let owner: String = Self.owner
        let number: UInt64? = state.withLock { state in
            guard !state.isClosed, state.shares.take(for: owner, limit: limit, reserve: limit) else { return nil }
            state.next += 1
            state.waiting[state.next] = Wait(isWanted: isWanted)
            return state.next
        }
        guard let number else { return nil }
        let task = Task(executorPreference: LoopExecutor.current) { await body() }
        ClientWatch.cancelWithClient(task)
        let isClosed = state.withLock { state in
            state.waiting[number]?.end = { task.cancel() }
            return state.isClosed
        }
        if isClosed { task.cancel() }
        let value = await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
        state.withLock { state in
            state.waiting[number] = nil
            state.shares.release(of: owner)
        }
        return value
    }

    /// Ends the waits that nobody wants any more.
    package func check() {
        let waiting = state.withLock { Array($0.waiting.values) }
        for wait in waiting where !wait.isWanted() { wait.end() }
    }

    /// Ends all waits now; those that come later do not begin.
    package func close() {
        let waiting = state.withLock { state in
            state.isClosed = true
            return Array(state.waiting.values)
        }
        for wait in waiting { wait.end() }
    }
}
