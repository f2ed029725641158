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
        var hasLeft = false
    }

    private struct Receiver: Sendable {
        let receive: @Sendable (Ending) -> Void
    }

    private let state = Mutex(State())
    private let unheard: Mutex<Receiver>
    private let executor: (any TaskExecutor)?

    /// - Parameter unheard: gets what ends after ``leave(cancelling:)``.
    init(on executor: (any TaskExecutor)?, unheard: @escaping @Sendable (Ending) -> Void) {
        self.executor = executor
        self.unheard = Mutex(Receiver(receive: unheard))
    }

    func redirectUnheard(to receive: @escaping @Sendable (Ending) -> Void) {
        unheard.withLock { $0 = Receiver(receive: receive) }
    }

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
    func leave(cancelling isCancelled: Bool) {
        let last = state.withLock { state in
            defer { state = State(hasLeft: true) }
            return state
        }
        if isCancelled { for task in last.tasks { task.cancel() } }
        for ending in last.endings { unheard.withLock { $0 }.receive(ending) }
    }

    func deliver(_ ending: Ending) {
        let (hasLeft, reader) = state.withLock { state in
            if !state.hasLeft { state.endings.append(ending) }
            return (state.hasLeft, state.reader.take())
        }
        reader?.resume()
        if hasLeft { unheard.withLock { $0 }.receive(ending) }
    }

    private func wake() {
        let reader = state.withLock { state in
            state.isWoken = true
            return state.reader.take()
        }
        reader?.resume()
    }
}
