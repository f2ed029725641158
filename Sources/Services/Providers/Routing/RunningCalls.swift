/// The calls of one request that are under way.
///
/// A call that another one has overtaken goes on: only its own end tells whether the provider was slow or hangs, how long its answers
/// take, and what they cost.
struct RunningCalls<Ending: Sendable> {
    private var endings: AsyncStream<Ending?>.Iterator
    private let inbox: AsyncStream<Ending?>.Continuation
    private let unheard: @Sendable (Ending) -> Void
    private let executor: (any TaskExecutor)?
    private var tasks: [Task<Void, Never>] = []

    /// - Parameter unheard: gets what ends after ``leave(cancelling:)``.
    init(on executor: (any TaskExecutor)?, unheard: @escaping @Sendable (Ending) -> Void) {
        self.executor = executor
        let (stream, inbox) = AsyncStream<Ending?>.makeStream()
        endings = stream.makeAsyncIterator()
        self.inbox = inbox
        self.unheard = unheard
    }

    mutating func begin(_ call: @escaping @Sendable () async -> Ending) {
        let task = Task(executorPreference: executor) { [inbox, unheard] in
            let ending = await call()
            if case .terminated = inbox.yield(ending) { unheard(ending) }
        }
        tasks.append(task)
    }

    /// What ends next. Nil when the moment has come, when it is worth looking again before that, and when the task is cancelled.
    mutating func next(until moment: ContinuousClock.Instant?, _ alarms: AlarmClock) async -> Ending? {
        let alarm = moment.map { moment in
            Task(executorPreference: executor) { [inbox] in
                await alarms.sleep(until: moment)
                if !Task.isCancelled { inbox.yield(nil) }
            }
        }
        defer { alarm?.cancel() }
        return await endings.next() ?? nil
    }

    /// To be called once, when nobody waits any more.
    mutating func leave(cancelling isCancelled: Bool) async {
        inbox.finish()
        if isCancelled { for task in tasks { task.cancel() } }
        // What came just before.
        while let last = await endings.next() { if let last { unheard(last) } }
    }
}
