import AnalysisKit
import Glibc
public import JSON
import Synchronization

/// A process that runs tools for the node that has started it, seen from inside.
public struct ToolWorker: Sendable {
    private let catalog: AgentCatalog
    private let tools: LocalTools

    /// - Parameter catalog: has the tools that it may be told to run.
    public init(catalog: AgentCatalog, tools: LocalTools) {
        self.catalog = catalog
        self.tools = tools
    }

    /// Serves the node on standard input and output until it is gone, then ends the process. Blocks the thread that calls it.
    ///
    /// - Parameter prepare: makes the worker from the settings of the program.
    public static func serve(
        limits: WorkerLimits = WorkerLimits(), prepare: (JSONValue) throws -> ToolWorker
    ) -> Never {
        confine(limits)
        let line = Line(descriptor: STDOUT_FILENO)
        var reader = FrameReader(STDIN_FILENO)
        var worker: Result<ToolWorker, AgentError> = .failure(.shutDown)
        var run: Task<Void, Never>?
        while case .frame(let bytes) = reader.next(waitMilliseconds: -1) {
            var packed = PackedReader(bytes)
            guard let order = try? WorkerOrder(unpacking: &packed) else { break }
            switch order {
            case .begin(let settings):
                do {
                    worker = .success(try prepare(settings))
                } catch {
                    worker = .failure(
                        error as? AgentError ?? .childProcess(program: "tools", reason: String(describing: error)))
                }
            case .run(let names, let arguments, let secondsLeft, let fetched):
                let deadline = secondsLeft.map { ContinuousClock.now + .seconds($0) }
                run = Task(executorPreference: try? worker.get().tools.threads) { [worker] in
                    line.send(await answer(names, arguments, worker, deadline, fetched, line, limits))
                }
            case .notice(let notice): line.answered(.success(notice))
            case .refusal(let error): line.answered(.failure(error))
            case .cancel:
                run?.cancel()
                line.answered(.failure(.cancelled))
            }
        }
        // Not `exit`: a tool may still run and use what its handlers take down.
        _exit(0)
    }

    private static func answer(
        _ names: [ToolName], _ arguments: JSONValue, _ worker: Result<ToolWorker, AgentError>,
        _ deadline: ContinuousClock.Instant?, _ fetched: FetchedRoots, _ line: Line, _ limits: WorkerLimits
    ) async -> WorkerReport {
        var session = ToolSession(deadline: deadline, effects: line) { place in
            allowProcessorTime(limits)
            // The node assumes that a process that has run before begins at once, so it need not be woken for that.
            if place > 0 || !line.hasSent { line.send(.begins(place: place)) }
        }
        session.fetched = fetched
        do throws(AgentError) {
            let worker = try worker.get()
            let chosen = names.compactMap { worker.catalog.tool($0) ?? InternalTools.tool($0) }
            try await worker.tools.run(chosen, arguments, in: session) { line.hold(.ends($0)) }
            return .done
        } catch {
            return .failed(error)
        }
    }

    // MARK: Limits

    /// Tools have what the node leaves them, and no core file of what strangers wrote.
    private static func confine(_ limits: WorkerLimits) {
        var memory = rlimit(rlim_cur: limits.memoryBytes, rlim_max: limits.memoryBytes)
        setrlimit(__rlimit_resource_t(RLIMIT_DATA.rawValue), &memory)
        var core = rlimit(rlim_cur: 0, rlim_max: 0)
        setrlimit(__rlimit_resource_t(RLIMIT_CORE.rawValue), &core)
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
        // Where Linux shares processors between sessions first, this one's share counts, not the process's (sched(7)).
        let share = open("/proc/self/autogroup", O_WRONLY)
        if share >= 0 {
            _ = write(share, "10", 2)
            close(share)
        }
    }

    /// The resolution of `clock`, which POSIX fixes.
    private static let clocksPerSecond = 1_000_000

    /// The kernel counts what the process has used since it began, and ends it at the limit.
    private static func allowProcessorTime(_ limits: WorkerLimits) {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &limit)
        limit.rlim_cur = rlim_t(clock() / clocksPerSecond + 1) + rlim_t(limits.processorSeconds)
        setrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &limit)
    }

    /// The way back to the node.
    private final class Line: EffectLog {
        private let descriptor: Int32
        /// Reports that go along with the next one: the node is woken once for both.
        private let held = Mutex<[UInt8]>([])
        /// Tools run one after the other, and each waits for its answer.
        private let question = Mutex<CheckedContinuation<Result<EffectNotice, AgentError>, Never>?>(nil)

        private let sent = Atomic(false)

        init(descriptor: Int32) { self.descriptor = descriptor }

        var hasSent: Bool { sent.load(ordering: .acquiring) }

        /// For what is followed by another report at once.
        func hold(_ report: WorkerReport) {
            let frame = FrameReader.frame(report)
            held.withLock { $0 += frame }
        }

        /// On its way when this returns: a tool that ends the process at once is known by name.
        func send(_ report: WorkerReport) {
            let frame = FrameReader.frame(report)
            sent.store(true, ordering: .releasing)
            held.withLock { held in
                held += frame
                if !FrameReader.write(held, to: descriptor) { _exit(0) }
                held = []
            }
        }

        func announce(_ effect: Effect) async throws(AgentError) -> EffectNotice { try await ask(.announces(effect)) }

        func confirm(_ effect: Effect, outcome: String) async throws(AgentError) {
            _ = try await ask(.confirms(effect, outcome: outcome))
        }

        private func ask(_ report: WorkerReport) async throws(AgentError) -> EffectNotice {
            let answer = await withCheckedContinuation { continuation in
                question.withLock { $0 = continuation }
                send(report)
            }
            return try answer.get()
        }

        func answered(_ answer: Result<EffectNotice, AgentError>) {
            let waiting = question.withLock { question in
                defer { question = nil }
                return question
            }
            waiting?.resume(returning: answer)
        }
    }
}
