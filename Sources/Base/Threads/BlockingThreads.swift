import Synchronization

/// Runs what blocks, or takes long and much memory, on threads of its own, a few at once, which live only while there is
/// something to do: it can neither eat the memory nor stop what else the node does.
public final class BlockingThreads: Sendable {
    /// Told whether it may run; if not, it answers whoever waits.
    public typealias Job = @Sendable (_ mayRun: Bool) -> Void

    private struct State {
        var waiting: [Job] = []
        var threads = 0
    }

    private let state = Mutex(State())
    private let name: String
    private let threads: Int
    private let waitingLimit: Int

    /// - Parameters:
    ///   - name: of the threads, at most 15 bytes.
    ///   - threads: how many there may be at once.
    ///   - waiting: how many jobs may wait for one.
    public init(name: String, threads: Int, waiting: Int) {
        self.name = name
        self.threads = threads
        waitingLimit = waiting
    }

    /// What `body` returns; nil also if too many wait already, or the system has no thread.
    public func run<Value: Sendable>(_ body: @escaping @Sendable () -> Value?) async -> Value? {
        await withCheckedContinuation { (waiter: CheckedContinuation<Value?, Never>) in
            enqueue { mayRun in waiter.resume(returning: mayRun ? body() : nil) }
        }
    }

    /// Returns at once. Where too many wait already, or the system has no thread, the job is told so on the caller's.
    public func enqueue(_ job: @escaping Job) {
        enum Step { case wait, startThread, refuse }
        let step: Step = state.withLock { state in
            guard state.waiting.count < waitingLimit else { return .refuse }
            state.waiting.append(job)
            guard state.threads < threads else { return .wait }
            state.threads += 1
            return .startThread
        }
        switch step {
        case .wait: break
        case .refuse: job(false)
        case .startThread: if !DedicatedThread.start(name, { self.work() }) { giveUpThread() }
        }
    }

    private func work() {
        while let job = takeJob() { job(true) }
    }

    private func takeJob() -> Job? {
        state.withLock { state in
            guard !state.waiting.isEmpty else {
                state.threads -= 1
                return nil
            }
            return state.waiting.removeFirst()
        }
    }

    /// If no other thread runs either, nobody would ever answer those who wait.
    private func giveUpThread() {
        let stranded: [Job] = state.withLock { state in
            state.threads -= 1
            guard state.threads == 0 else { return [] }
            defer { state.waiting = [] }
            return state.waiting
        }
        for job in stranded { job(false) }
    }
}
