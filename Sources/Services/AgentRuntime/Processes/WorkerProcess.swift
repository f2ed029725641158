import AnalysisKit
import Dispatch
import Glibc
import JSON
import Synchronization

/// A process that runs tools for this node, seen from the node. Blocks: for tool threads only, one at a time.
final class WorkerProcess: Sendable {
    enum Ending {
        case done([ToolOutcome])
        /// As a run in this process would have thrown.
        case failed(AgentError)
        /// The process is gone: what it had brought until then, whether another tool had begun, and why.
        case crashed([ToolOutcome], hasBegun: Bool, reason: String)
    }

    private struct State {
        var reader: FrameReader
        var runs = 0
        /// Set once it has been waited for: from then on its number may be another's.
        var status: Int32?
    }

    /// A run as far as it has come.
    private struct Course {
        var outcomes: [ToolOutcome] = []
        /// The tool that is running.
        var began: ContinuousClock.Instant?
        /// True until a process that has run before reports something. It does not report the start of its first tool.
        var isBeginningAssumed = false
        /// Nobody waits for the run any more; the process was told.
        var givenUp: (error: AgentError, at: ContinuousClock.Instant)?
    }

    private let child: pid_t
    private let orders: OwnedDescriptor
    private let reports: OwnedDescriptor
    private let state: Mutex<State>
    private let limits: WorkerLimits

    /// How often the node looks whether the run should go on.
    private static let pollMilliseconds: Int32 = 50

    init(_ program: WorkerProgram, limits: WorkerLimits) throws(AgentError) {
        let input = try Pipe()
        let output = try Pipe()
        // What it says on the standard error when it fails belongs into the node's log.
        child = try ToolProgram.spawn(
            program.path, program.arguments, environment: program.environment, input: input.readingEnd.number,
            output: output.writingEnd.number, keepsErrors: true,
            leadsSession: true)
        reports = output.takeReadingEnd()
        orders = input.takeWritingEnd()
        state = Mutex(State(reader: FrameReader(reports.number)))
        self.limits = limits
        // One that does not listen is noticed when it is asked to run something.
        _ = FrameReader.write(WorkerOrder.begin(settings: program.settings), to: orders.number)
    }

    deinit { state.withLock { _ = end(&$0) } }

    /// - Parameter session: is told places that count from the first of these tools.
    func run(_ tools: [ToolName], _ arguments: JSONValue, in session: ToolSession, interrupt: Interrupt) -> Ending {
        state.withLock { state in
            state.runs += 1
            let order = WorkerOrder.run(
                tools: tools, arguments: arguments, secondsLeft: interrupt.remaining.map(\.seconds),
                fetched: session.fetched)
            guard FrameReader.write(order, to: orders.number) else {
                return .crashed([], hasBegun: false, reason: end(&state))
            }
            var course = Course()
            if state.runs > 1, !tools.isEmpty {
                course.began = .now
                course.isBeginningAssumed = true
                session.begins(0)
            }
            while true {
                if let ending = listen(&state, &course, session, interrupt) ?? supervise(&state, &course, interrupt) {
                    return ending
                }
            }
        }
    }

    private func listen(
        _ state: inout State, _ course: inout Course, _ session: ToolSession, _ interrupt: Interrupt
    ) -> Ending? {
        let report: WorkerReport
        switch state.reader.next(waitMilliseconds: Self.pollMilliseconds) {
        case .nothing: return nil
        case .closed: return crash(&state, course)
        case .frame(let bytes):
            var packed = PackedReader(bytes)
            guard let known = try? WorkerReport(unpacking: &packed) else {
                return crash(&state, course, because: "the worker process sent an invalid message")
            }
            report = known
        }
        course.isBeginningAssumed = false
        switch report {
        case .begins(let place):
            course.began = .now
            session.begins(place)
        case .ends(let outcome):
            course.began = nil
            course.outcomes.append(outcome)
        case .announces(let effect):
            answer(interrupt) { () async throws(AgentError) in try await session.effects.announce(effect) }
        case .confirms(let effect, let outcome):
            answer(interrupt) { () async throws(AgentError) in
                try await session.effects.confirm(effect, outcome: outcome)
                return EffectNotice(marker: "", past: .done(outcome: outcome))
            }
        case .done: return .done(course.outcomes)
        case .failed(let error): return .failed(course.givenUp?.error ?? error)
        }
        return nil
    }

    private func supervise(_ state: inout State, _ course: inout Course, _ interrupt: Interrupt) -> Ending? {
        if let givenUp = course.givenUp {
            return ContinuousClock.now - givenUp.at > limits.patience ? crash(&state, course) : nil
        }
        if let began = course.began, ContinuousClock.now - began > limits.toolTime {
            return crash(&state, course, because: "it took longer than \(limits.toolTime.seconds) s")
        }
        do throws(AgentError) {
            try interrupt.check()
        } catch {
            course.givenUp = (error, .now)
            _ = FrameReader.write(WorkerOrder.cancel, to: orders.number)
        }
        return nil
    }

    /// The log answers, and this thread waits for it.
    private func answer(
        _ interrupt: Interrupt, _ ask: @escaping @Sendable () async throws(AgentError) -> EffectNotice
    ) {
        let (isAnswered, answer) = (DispatchSemaphore(value: 0), Box(WorkerOrder.cancel))
        let question = Task {
            do throws(AgentError) {
                let notice = try await ask()
                answer.value.withLock { $0 = .notice(notice) }
            } catch {
                answer.value.withLock { $0 = .refusal(error) }
            }
            isAnswered.signal()
        }
        while isAnswered.wait(timeout: .now() + .milliseconds(Int(Self.pollMilliseconds))) == .timedOut {
            if (try? interrupt.check()) == nil { question.cancel() }
        }
        _ = FrameReader.write(answer.value.withLock { $0 }, to: orders.number)
    }

    private final class Box: Sendable {
        let value: Mutex<WorkerOrder>
        init(_ value: WorkerOrder) { self.value = Mutex(value) }
    }

    // MARK: The end

    /// Whether it can be asked again.
    var isOfUse: Bool { state.withLock { $0.status == nil && $0.runs < limits.runsPerProcess } }

    private func crash(_ state: inout State, _ course: Course, because reason: String? = nil) -> Ending {
        let status = end(&state)
        if let givenUp = course.givenUp { return .failed(givenUp.error) }
        // Another program may have killed the process just before it got the order.
        let mayHaveBeenIdle = course.isBeginningAssumed && reason == nil && state.status.map { $0 & 0x7f } == SIGKILL
        return .crashed(course.outcomes, hasBegun: course.began != nil && !mayHaveBeenIdle, reason: reason ?? status)
    }

    /// Ends it if it still runs. Returns why it is gone.
    private func end(_ state: inout State) -> String {
        if state.status == nil {
            // One that has ended by itself keeps the status that it had.
            kill(-child, SIGKILL)
            var status: Int32 = 0
            while waitpid(child, &status, 0) < 0, errno == EINTR {}
            state.status = status
        }
        let status = state.status ?? 0
        // The low seven bits are the signal, the next eight the exit status.
        switch status & 0x7f {
        case 0: return "the worker process exited with status \((status >> 8) & 0xff)"
        case SIGXCPU: return "the worker process exceeded its CPU time limit"
        case let signal:
            return "the worker process was terminated by signal \(signal): it crashed or exceeded its memory limit"
        }
    }
}
