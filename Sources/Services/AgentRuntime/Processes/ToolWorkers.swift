public import AnalysisKit
public import JSON
import Synchronization

/// Runs tools in processes of their own, which do for one run after the other.
///
/// What tools read was written by strangers. A file that makes a parser crash, loop or eat memory ends that process and counts as
/// the failure of that one tool: the run goes on with the next, and the node does not notice.
public final class ToolWorkers: ToolHost {
    private struct Idle {
        var worker: WorkerProcess
        var since: ContinuousClock.Instant
    }

    private struct State {
        var program: WorkerProgram
        /// Counts the programs: processes of an earlier one are not used again.
        var edition = 0
        /// The one used last comes last, and is used first.
        var idle: [Idle] = []
        var isSweeping = false
    }

    private let limits: WorkerLimits
    private let threads: ToolThreads
    private let state: Mutex<State>

    /// Starts no process before there is something to run.
    public init(_ program: WorkerProgram, limits: WorkerLimits = WorkerLimits()) {
        self.limits = limits
        threads = ToolThreads(threads: limits.processes, queueLimit: limits.queue)
        state = Mutex(State(program: program))
    }

    /// From the next run on.
    public func change(settings: JSONValue) {
        let old = state.withLock { state in
            state.program.settings = settings
            state.edition += 1
            defer { state.idle = [] }
            return state.idle
        }
        end(old)
    }

    /// Answers waiting runs with `shutDown`, and ends the processes that are idle. Those that run are cancelled by whoever waits for them.
    public func shutDown() {
        threads.shutDown()
        state.withLock { $0.idle = [] }
    }

    public func run(
        _ tools: [any Tool], _ arguments: JSONValue, in session: ToolSession
    ) async throws(AgentError) -> [ToolOutcome] {
        let names = tools.map(\.name)
        return try await threads.run(deadline: session.deadline) { [self] interrupt throws(AgentError) in
            var outcomes: [ToolOutcome] = []
            while outcomes.count < names.count {
                outcomes += try run(names[outcomes.count...], of: names, arguments, session, interrupt)
            }
            return outcomes
        }
    }

    /// Runs some of the rest, at least one.
    private func run(
        _ rest: ArraySlice<ToolName>, of names: [ToolName], _ arguments: JSONValue, _ session: ToolSession,
        _ interrupt: Interrupt
    ) throws(AgentError) -> [ToolOutcome] {
        let (worker, edition, isFresh) = try take()
        var shifted = session
        shifted.begins = { session.begins($0 + rest.startIndex) }
        let started = ContinuousClock.now
        let ending = worker.run(Array(rest), arguments, in: shifted, interrupt: interrupt)
        if worker.isOfUse { giveBack(worker, edition) }
        switch ending {
        case .failed(let error): throw error
        case .done(let outcomes):
            guard outcomes.count == rest.count else {
                throw .childProcess(program: "tools", reason: "the worker process did not return a result")
            }
            return outcomes
        case .crashed(let outcomes, let hasBegun, let reason):
            guard hasBegun, outcomes.count < rest.count else {
                // One that has waited may have been ended by others meanwhile. A new one that does not even begin never will.
                guard !isFresh || !outcomes.isEmpty else {
                    throw .childProcess(program: "tools", reason: reason)
                }
                return outcomes
            }
            let culprit = rest[rest.startIndex + outcomes.count]
            let failure = ToolOutcome(
                culprit, failure: reason, durationSeconds: (ContinuousClock.now - started).seconds)
            return outcomes + [failure]
        }
    }

    // MARK: Processes

    private func take() throws(AgentError) -> (WorkerProcess, edition: Int, isFresh: Bool) {
        let (idle, program, edition) = state.withLock { ($0.idle.popLast(), $0.program, $0.edition) }
        if let idle { return (idle.worker, edition, false) }
        return (try WorkerProcess(program, limits: limits), edition, true)
    }

    private func giveBack(_ worker: WorkerProcess, _ edition: Int) {
        let startsSweeping = state.withLock { state in
            guard edition == state.edition else { return false }
            state.idle.append(Idle(worker: worker, since: .now))
            defer { state.isSweeping = true }
            return !state.isSweeping
        }
        if startsSweeping { sweep() }
    }

    /// Ends processes that nobody has needed for long, until there is none.
    private func sweep() {
        let pause = limits.idleTime
        Task { [weak self] in
            var isSweeping = true
            while isSweeping {
                try? await Task.sleep(for: pause)
                guard let self else { return }
                let old = self.state.withLock { state in
                    let old = state.idle.prefix { ContinuousClock.now - $0.since >= pause }
                    state.idle.removeFirst(old.count)
                    state.isSweeping = !state.idle.isEmpty
                    isSweeping = state.isSweeping
                    return Array(old)
                }
                self.end(old)
            }
        }
    }

    /// On a tool thread: it waits for each process.
    private func end(_ idle: [Idle]) {
        guard !idle.isEmpty else { return }
        Task { [threads] in _ = try? await threads.run { _ in withExtendedLifetime(idle) {} } }
    }
}
