import Synchronization

/// Tells the steps that run here when this node may have been replaced. One look is for all of them: a timer for each would
/// cost more than a small step does.
final class FenceWatch: Sendable {
    /// Unchecked, because it is only used under the lock, and removed before its task ends.
    private struct Watched: @unchecked Sendable {
        let task: UnsafeCurrentTask?
        var wasFenced = false
    }

    private struct State {
        var next: UInt64 = 0
        var waiting: [UInt64: Watched] = [:]
        var isLooking = false
    }

    private let state = Mutex(State())
    private let isFenced: @Sendable () -> Bool

    init(isFenced: @escaping @Sendable () -> Bool) {
        self.isFenced = isFenced
    }

    /// Runs `body`, and cancels the current task if the node is fenced meanwhile.
    func watching<Value>(_ body: () async -> Value) async -> (value: Value, wasFenced: Bool) {
        await withUnsafeCurrentTask { task in
            let watched = Watched(task: task)
            let (number, beginsToLook) = state.withLock { state in
                state.next += 1
                state.waiting[state.next] = watched
                defer { state.isLooking = true }
                return (state.next, !state.isLooking)
            }
            if beginsToLook { look() }
            let value = await body()
            return (value, state.withLock { $0.waiting.removeValue(forKey: number)?.wasFenced == true })
        }
    }

    /// Until nobody waits any more.
    private func look() {
        Task {
            while await isNeeded() {
                guard isFenced() else { continue }
                state.withLock { state in
                    for (number, watched) in state.waiting where !watched.wasFenced {
                        state.waiting[number]?.wasFenced = true
                        watched.task?.cancel()
                    }
                }
            }
        }
    }

    private func isNeeded() async -> Bool {
        try? await Task.sleep(for: TaskRun.fencePause)
        return state.withLock { state in
            state.isLooking = !state.waiting.isEmpty
            return state.isLooking
        }
    }
}
