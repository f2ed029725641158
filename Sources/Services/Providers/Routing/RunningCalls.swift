import Synchronization

/// The calls of one request that are under way.
///
/// A call that another one has overtaken goes on: only its own end tells whether the provider was slow or hangs, how long its answers
/// take, and what they cost.
final class RunningCalls<Ending: Sendable>: Sendable {
    private struct State: Sendable {
        var endings: [Ending] = []
        var tasks: [Task<Void, Never>] = []
        var reader: CheckedContinuation<Void, Never>?
        /// Set by an alarm or a cancellation, which may come before the reader waits.
        var isWoken = false
        /// Set when the request has left.
        var unheard: (@Sendable (Ending) -> Void)?
    }

    private let state = Mutex(State())
    private let executor: (any TaskExecutor)?

    init(on executor: (any TaskExecutor)?) { self.executor = executor }

    func begin(_ call: @escaping @Sendable () async -> Ending) {
        let task = Task(executorPreference: executor) { self.deliver(await call()) }
        state.withLock { $0.tasks.append(task) }
    }

    /// What ends next. Nil when the moment has come, when it is worth looking again before that, and when the task is cancelled.
    func next(until moment: ContinuousClock.Instant?, _ alarms: AlarmClock) async -> Ending? {
        let alarm = moment.map { alarms.set(for: $0) { self.wake() } }
        await withTaskCancellationHandler {
            await withCheckedContinuation { reader in
                let waits = state.withLock { state in
                    if state.endings.isEmpty, !state.isWoken { state.reader = reader }
                    return state.reader != nil
                }
                if !waits { reader.resume() }
            }
        } onCancel: {
            wake()
        }
        if let alarm { alarms.cancel(alarm) }
        return state.withLock { state in
            guard state.endings.isEmpty else { return state.endings.removeFirst() }
            state.isWoken = false
            return nil
        }
    }

    /// To be called once, when nobody waits any more.
    /// - Parameter unheard: gets the calls that end from now on.
    func leave(cancelling isCancelled: Bool, unheard: @escaping @Sendable (Ending) -> Void) {
        let last = state.withLock { state in
            defer { state = State(unheard: unheard) }
            return state
        }
        if isCancelled { for task in last.tasks { task.cancel() } }
        for ending in last.endings { unheard(ending) }
    }

    func deliver(_ ending: Ending) {
        let (unheard, reader) = state.withLock { state in
            if state.unheard == nil { state.endings.append(ending) }
            return (state.unheard, state.reader.take())
        }
        reader?.resume()
        unheard?(ending)
    }

    private func wake() {
        let reader = state.withLock { state in
            state.isWoken = true
            return state.reader.take()
        }
        reader?.resume()
    }
}
