public import AnalysisKit
import Dispatch
import Synchronization
import Threads

/// A few threads of our own for work that blocks or computes for long: reading files, parsing, waiting for a child.
///
/// One pool per node, shared by all its agents. Its queue is bounded: one job too many is refused, not queued. A job
/// that is cancelled while it waits is answered at once and never runs. Jobs take turns by their `WorkOwner`.
public final class ToolThreads: Sendable {
    private let shared: Shared

    /// Starts the threads.
    /// - Parameters:
    ///   - threads: how many, at least one.
    ///   - queueLimit: jobs that may wait.
    public init(threads: Int = Limits().toolThreads, queueLimit: Int = Limits().toolQueue) {
        shared = Shared(queueLimit: queueLimit)
        for number in 1...max(1, threads) { shared.startThread(number: number) }
    }

    deinit { shared.shutDown() }

    /// Runs `body` on one of the threads and returns its result. May be called from anywhere; does not block.
    ///
    /// Cancelling the awaiting task reaches `body` through its `Interrupt`.
    /// - Throws: what `body` throws; `overloaded` where the queue is full; `shutDown` after `shutDown()`; `cancelled` or
    ///   `deadlineExceeded` where the job's turn came too late.
    public func run<Value: Sendable>(
        deadline: ContinuousClock.Instant? = nil,
        _ body: @escaping @Sendable (Interrupt) throws(AgentError) -> Value
    ) async throws(AgentError) -> Value {
        let interrupt = Interrupt(deadline: deadline)
        if withUnsafeCurrentTask(body: { $0?.unownedTaskExecutor == asUnownedTaskExecutor() }) {
            return try await runInPlace(body, interrupt).get()
        }
        let job = Job<Value>(interrupt: interrupt, body: body)
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Result<Value, AgentError>, Never>) in
                job.wait(with: continuation)
                if let refusal = shared.enqueue(job, for: WorkOwner.current) { job.refuse(refusal) }
                // A cancellation that came before `wait` found nobody to answer.
                if Task.isCancelled { job.refuse(.cancelled) }
            }
        } onCancel: {
            interrupt.cancel()
            job.refuse(.cancelled)
        }
        return try result.get()
    }

    /// For a task that is on one of the threads already.
    private func runInPlace<Value: Sendable>(
        _ body: (Interrupt) throws(AgentError) -> Value, _ interrupt: Interrupt
    ) async -> Result<Value, AgentError> {
        await withTaskCancellationHandler {
            Result { () throws(AgentError) in
                try interrupt.check()
                return try body(interrupt)
            }
        } onCancel: {
            interrupt.cancel()
        }
    }

    /// Jobs that wait for a thread, for metrics.
    public var waitingJobs: Int { shared.waitingJobs }

    /// Takes no more jobs, answers the waiting ones with `shutDown`, and lets the threads end after the jobs they are
    /// running. Returns at once; may be called twice.
    public func shutDown() { shared.shutDown() }
}

/// A task that prefers these threads calls `run` without a thread switch.
extension ToolThreads: TaskExecutor {
    private struct Turn: QueuedJob {
        let job: UnownedJob
        let executor: ToolThreads

        func run() { job.runSynchronously(on: executor.asUnownedTaskExecutor()) }
        /// A task cannot be refused. It continues on the caller's thread.
        func refuse(_ error: AgentError) { run() }
    }

    public func enqueue(_ job: consuming ExecutorJob) {
        let turn = Turn(job: UnownedJob(job), executor: self)
        if let refusal = shared.enqueue(turn, for: "", isBounded: false) { turn.refuse(refusal) }
    }
}

extension ToolThreads {
    /// The state that the threads hold: apart from `ToolThreads` itself, so that dropping the pool ends the threads.
    fileprivate final class Shared: Sendable {
        private struct State {
            var queue: FairQueue<any QueuedJob> = FairQueue()
            var isShutDown = false
        }

        private let state = Mutex(State())
        private let available = DispatchSemaphore(value: 0)
        private let threadCount = Atomic<Int>(0)
        private let queueLimit: Int

        init(queueLimit: Int) { self.queueLimit = queueLimit }

        /// Returns why the job was refused, or nil.
        func enqueue(_ job: any QueuedJob, for owner: String, isBounded: Bool = true) -> AgentError? {
            let refusal: AgentError? = state.withLock { state in
                if state.isShutDown { return .shutDown }
                if isBounded, !state.queue.hasRoom(for: owner, limit: queueLimit) { return .overloaded }
                state.queue.append(job, for: owner)
                return nil
            }
            if refusal == nil { available.signal() }
            return refusal
        }

        var waitingJobs: Int { state.withLock { $0.queue.count } }

        func shutDown() {
            let waiting = state.withLock { state in
                state.isShutDown = true
                return state.queue.removeAll()
            }
            for job in waiting { job.refuse(.shutDown) }
            for _ in 0..<threadCount.load(ordering: .relaxed) { available.signal() }
        }

        func startThread(number: Int) {
            threadCount.wrappingAdd(1, ordering: .relaxed)
            let hasStarted = DedicatedThread.start("amas-tool-\(number)") { self.work() }
            precondition(hasStarted, "cannot create a thread for tools")
        }

        private func work() {
            while true {
                available.wait()
                let (next, isShutDown) = state.withLock { state in
                    let next = state.queue.first()
                    if let next { state.queue.start(next.owner) }
                    return (next, state.isShutDown)
                }
                if let next {
                    next.element.run()
                    state.withLock { $0.queue.finish(next.owner) }
                } else if isShutDown {
                    return
                }
            }
        }
    }
}
