import AgentRuntime
import ClusterState
public import Logging
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry
import Synchronization

/// Runs the tasks that the log has assigned to this run of this node, and stops those it has taken away.
///
/// It decides nothing: apply assigns within the node's slots, and every checkpoint is committed under the assignment's epoch.
public final class Executor: Sendable {
    private struct Running {
        var epoch: Epoch
        var task: Task<Void, Never>
    }

    private struct State {
        var running: [TaskKey: Running] = [:]
        /// Cancellations that are being acknowledged.
        var acknowledging: [TaskKey: Epoch] = [:]
        /// Tasks whose assignment to this node has changed since the last look.
        var changed: [TaskKey] = []
        /// When all assignments are compared with what runs; nil for the next look.
        var nextScan: ContinuousClock.Instant?
        var token: ObserverToken?
        var loop: Task<Void, Never>?
        var isStopping = false
    }

    private let cluster: Cluster
    private let runner: StepRunner
    private let reporter: ProgressReporter
    private let counters: ExecutionCounters
    private let fence: FenceWatch
    private let archive: TaskArchiveReader?
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameter archive: where the results of tasks are that have left the state.
    public init(
        cluster: Cluster, runner: StepRunner, reporter: ProgressReporter, counters: ExecutionCounters,
        archive: TaskArchiveReader? = nil, logger: Logger
    ) {
        self.cluster = cluster
        self.runner = runner
        self.reporter = reporter
        self.counters = counters
        fence = FenceWatch { [cluster] in cluster.isFenced }
        self.archive = archive
        self.logger = logger
    }

    /// Begins to take tasks.
    public func start() {
        // A notice says only that something has changed: many that come at once are one.
        let (notices, continuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        let identity = cluster.identity
        let token = cluster.observe { [weak self] batch in
            var changed: [TaskKey] = []
            for applied in batch.applied {
                for change in applied.assignments {
                    switch change {
                    case .assigned(let key, let assignment), .released(let key, let assignment),
                        .cancelRequested(let key, let assignment):
                        if assignment.node == identity.node && assignment.boot == identity.boot { changed.append(key) }
                    }
                }
            }
            guard batch.isRestored || !changed.isEmpty else { return }
            self?.state.withLock { state in
                state.changed += changed
                if batch.isRestored { state.nextScan = nil }
            }
            continuation.yield()
        }
        continuation.yield()
        let loop = Task { [weak self] in
            for await _ in notices { self?.follow() }
        }
        state.withLock { state in
            state.token = token
            state.loop = loop
        }
    }

    /// Waits for running tasks, at most so long, then gives up what is left: it is assigned elsewhere when this node is gone.
    public func stop(patience: Duration) async {
        let deadline = ContinuousClock.now + patience
        while runningCount > 0, ContinuousClock.now < deadline {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        }
        let (token, loop, rest) = state.withLock { state in
            state.isStopping = true
            defer { state.running = [:] }
            return (state.token, state.loop, state.running.values.map(\.task))
        }
        if let token { cluster.remove(token) }
        loop?.cancel()
        // Nor for what they have proposed: it may take effect all the same.
        for task in rest { task.cancel() }
        for task in rest { await task.value }
    }

    private var isStopping: Bool { state.withLock { $0.isStopping } }
    public var runningCount: Int { state.withLock { $0.running.count } }

    /// What runs comes to be what the state says should run.
    private func follow() {
        let (identity, now) = (cluster.identity, ContinuousClock.now)
        var (keys, scansAll) = state.withLock { state in
            defer { state.changed = [] }
            guard state.nextScan ?? now <= now else { return (state.changed, false) }
            state.nextScan = now + Self.scanInterval
            return (Array(state.running.keys), true)
        }
        let current = cluster.state
        if scansAll { keys += current.assignments(of: identity.node, boot: identity.boot) }
        for key in keys {
            guard let view = current.task(key), let assignment = view.assignment, assignment.node == identity.node,
                assignment.boot == identity.boot
            else {
                state.withLock { $0.running[key]?.task }?.cancel()
                continue
            }
            if view.status == .cancelling { cancel(key, assignment.epoch) } else { begin(key, assignment.epoch) }
        }
    }

    /// A scan also restarts a run that gave up while its task was still assigned here.
    private static let scanInterval = Duration.seconds(1)

    private func begin(_ key: TaskKey, _ epoch: Epoch) {
        if state.withLock({ $0.running[key]?.epoch == epoch }) { return }
        let run = TaskRun(
            key: key, epoch: epoch, cluster: cluster, runner: runner, reporter: reporter, counters: counters,
            fence: fence, archive: archive, logger: logger, isStopping: { [weak self] in self?.isStopping ?? true })
        let previous: Running? = state.withLock { state in
            let previous = state.running[key]
            // A run that has just ended is not to be begun again: the state shows its end before it leaves `running`.
            guard !state.isStopping, previous.map({ $0.epoch < epoch }) ?? true,
                let assigned = cluster.state.task(key), assigned.assignment?.epoch == epoch
            else { return nil }
            let owner: String = assigned.spec.createdBy
            state.running[key] = Running(
                epoch: epoch,
                task: Task { [weak self] in
                    await WorkOwner.$current.withValue(owner) { await run.run() }
                    self?.ended(key, epoch)
                })
            counters.started.increment()
            counters.running.set(state.running.count)
            return previous
        }
        previous?.task.cancel()
    }

    /// Says that nothing runs any more, once that is so.
    private func cancel(_ key: TaskKey, _ epoch: Epoch) {
        let running: Task<Void, Never>?? = state.withLock { state in
            guard state.acknowledging[key].map({ $0 < epoch }) ?? true else { return nil }
            state.acknowledging[key] = epoch
            return .some(state.running[key]?.epoch == epoch ? state.running[key]?.task : nil)
        }
        guard let running else { return }
        running?.cancel()
        Task { [weak self, cluster] in
            await running?.value
            _ = try? await cluster.propose(
                .cancelAcknowledged(
                    .with {
                        $0.taskID = key.id
                        $0.epoch = epoch.rawValue
                    }), tenant: key.tenant)
            self?.state.withLock { state in
                if state.acknowledging[key] == epoch { state.acknowledging[key] = nil }
            }
        }
    }

    private func ended(_ key: TaskKey, _ epoch: Epoch) {
        state.withLock { state in
            guard state.running[key]?.epoch == epoch else { return }
            state.running[key] = nil
            counters.running.set(state.running.count)
        }
    }
}
