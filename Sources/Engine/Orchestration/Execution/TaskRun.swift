import ClusterState
import Logging
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry
import Tracing

/// One attempt at one task on this node, from its assignment to its end or its loss.
///
/// The plan is a graph: whatever has all it needs runs, side by side. Every finished step is committed before the run goes on, so a
/// successor begins where this one was lost. What is to be done next is read off the state each time, never remembered: a run
/// that begins in the middle does the same as one that began at the start.
///
/// `TaskRun+Steps` runs and completes steps, `TaskRun+Commit` speaks to the log. It is a class, because every async
/// frame of a waiting task would hold a copy of a struct. An async function allocates room for all its locals on entry,
/// so rare paths and synchronous work with large values are in functions that are never inlined.
package final class TaskRun: Sendable {
    let key: TaskKey
    let epoch: Epoch
    let cluster: Cluster
    let runner: StepRunner
    let reporter: ProgressReporter
    let counters: ExecutionCounters
    let fence: FenceWatch
    let archive: TaskArchiveReader?
    let logger: Logger
    /// The node gives up what runs: nobody waits for the outcome of a proposal any more.
    let isStopping: @Sendable () -> Bool
    let expenses = TaskExpenses()

    init(
        key: TaskKey, epoch: Epoch, cluster: Cluster, runner: StepRunner, reporter: ProgressReporter,
        counters: ExecutionCounters, fence: FenceWatch, archive: TaskArchiveReader?, logger: Logger,
        isStopping: @escaping @Sendable () -> Bool
    ) {
        (self.key, self.epoch, self.cluster, self.runner, self.reporter) = (key, epoch, cluster, runner, reporter)
        (self.counters, self.fence, self.archive, self.logger, self.isStopping) = (
            counters, fence, archive, logger, isStopping
        )
    }

    /// How often a node without a leader looks again.
    static let fencePause = Duration.milliseconds(50)

    /// How the running of a step has ended.
    enum StepEnd: Sendable {
        case reported(StepReport)
        /// By cancellation: whoever cancelled knows what comes next.
        case cancelled
        /// This node may have been replaced: run again once it is known that it was not.
        case fenced
        /// No step of this node ended: a user has decided about a step, or a worker has ended one.
        case decided
    }

    func run() async {
        let (trace, span) = startSpan()
        await LogContext.with(trace: span?.traceContext ?? trace, taskID: key.id) { await runInContext() }
        span?.end(errorType: currentView?.status == .failed ? "failed" : nil)
    }

    /// Every attempt is a child of the request that made the task, on whichever node it runs.
    @inline(never)
    private func startSpan() -> (parent: Telemetry.TraceContext?, span: (any Tracing.Span)?) {
        guard let view = currentView, let trace = Telemetry.TraceContext(view.spec.trace) else {
            return (nil, nil)
        }
        let span = trace.startSpan(
            "invoke_workflow \(view.spec.taskType)",
            [
                "gen_ai.operation.name": "invoke_workflow", "amas.task.id": .string(key.id),
                "amas.task.attempt": .int64(Int64(view.record.attempt)),
            ])
        return (trace, span)
    }

    private func runInContext() async {
        defer { reporter.forget(key) }
        guard let view = currentView, view.assignment?.epoch == epoch else { return }
        if view.status == .assigned {
            guard await begin() else { return }
        }
        let attempt = view.record.attempt
        logger.debug(
            "task started",
            metadata: ["epoch": .stringConvertible(epoch.rawValue), "attempt": .stringConvertible(attempt)])
        await runSteps(view)
        let status = currentView?.status
        let name = status?.name ?? "gone"
        logger.log(
            level: status == .completed ? .debug : .info, "task run ended on this node",
            metadata: [
                "epoch": .stringConvertible(epoch.rawValue), "attempt": .stringConvertible(attempt),
                "status": "\(name)",
            ])
    }

    /// Says that the task runs, where its assignment has not said so.
    @inline(never)
    private func begin() async -> Bool {
        let begun = await commit(
            .taskStarted(
                .with {
                    $0.taskID = key.id
                    $0.epoch = epoch.rawValue
                    $0.steps = cluster.state.readySteps(of: key)
                }))
        if case .refused(let reason) = begun { await fail("cannot start the task: \(reason)") }
        if case .committed = begun { return true }
        return false
    }

    private func runSteps(_ view: TaskView) async {
        await withTaskGroup(of: (UInt32, StepEnd).self) { group in
            var inFlight: Set<UInt32> = []
            let awaitsDecisions = view.spec.steps.contains { $0.requiresApproval || !$0.queue.isEmpty }
            func watch() {
                // Read before the state is searched for work, so that no change falls between the two.
                let before = Self.outsideChanges(currentView)
                group.addTask { [self] in (.max, await waitForChange(from: before)) }
            }
            if awaitsDecisions { watch() }
            while await mayGoOn() {
                if doomedStep(in: view.spec) != nil {
                    guard await skipDoomed(view.spec) else { break }
                }
                guard let steps = await begin(besides: inFlight) else { break }
                for ordinal in steps {
                    inFlight.insert(ordinal)
                    group.addTask { [self] in (ordinal, await runStep(ordinal, of: view)) }
                }
                guard !inFlight.isEmpty, let (ordinal, end) = await group.next() else {
                    if !Task.isCancelled { await park() }
                    break
                }
                inFlight.remove(ordinal)
                if case .decided = end { watch() }
                let goesOn =
                    switch end {
                    case .reported(let report): await complete(ordinal, report)
                    case .fenced, .decided: true
                    case .cancelled: false
                    }
                guard goesOn else { break }
            }
            group.cancelAll()
        }
        if !expenses.unbooked.isEmpty { await bookExpenses() }
    }

    /// Changes when a user decides about a step, and when a worker's step ends.
    private static func outsideChanges(_ view: TaskView?) -> [UInt32] {
        guard let record = view?.record else { return [] }
        return [UInt32(record.approvals.count { $0.code != .awaited })] + record.jobs.map(\.step)
    }

    /// A step that becomes ready while other steps run starts beside them.
    private func waitForChange(from before: [UInt32]) async -> StepEnd {
        while !Task.isCancelled {
            let state = await cluster.waitForTask(key, milliseconds: Self.decisionPause) {
                Self.outsideChanges($0) != before
            }
            if Self.outsideChanges(state.task(key)) != before { return .decided }
        }
        return .cancelled
    }

    /// How long one look at the state is enough; a decision is noticed at once.
    private static let decisionPause: UInt64 = 60_000

    /// A node that does not hear a leader may have been replaced already: it begins nothing (`design/state.md` 16).
    private func mayGoOn() async -> Bool {
        while !Task.isCancelled {
            guard isOurs else { return false }
            if !cluster.isFenced { return true }
            try? await Task.sleep(for: Self.fencePause)
        }
        return false
    }

    var currentView: TaskView? {
        @inline(never) get { cluster.state.task(key) }
    }

    var isOurs: Bool { currentView?.assignment?.epoch == epoch }

    /// What can run now and does not: steps that nobody has begun, and steps that this assignment began and let go of while it
    /// was fenced. Nil if the task is lost.
    private func begin(besides inFlight: Set<UInt32>) async -> [UInt32]? {
        let fresh = cluster.state.readySteps(of: key)
        if !fresh.isEmpty {
            guard await start(fresh) else { return nil }
        }
        return startedSteps(besides: inFlight)
    }

    @inline(never)
    private func start(_ steps: [UInt32]) async -> Bool {
        let begun = await commit(
            .stepStarted(
                .with {
                    $0.taskID = key.id
                    $0.epoch = epoch.rawValue
                    $0.steps = steps
                }))
        if case .refused(let reason) = begun { await fail("cannot start a step: \(reason)") }
        if case .committed = begun { return true }
        return false
    }

    @inline(never)
    private func startedSteps(besides inFlight: Set<UInt32>) -> [UInt32] {
        cluster.state.steps(of: key).filter { step in
            step.status == .running && step.record?.epoch == epoch.rawValue && !inFlight.contains(step.ordinal)
        }.map(\.ordinal)
    }
}
