public import ClusterState
public import Logging
import Raft

/// Background work of the leader, written as one pass that returns when the next pass is due.
///
/// A pass runs when this node starts to lead, when the duty's change key or the state machine version changes, and when
/// the due time comes. Passes never overlap, and any number of changes during a pass cause one more pass.
public struct LeaderDuty: Sendable {
    /// When the next pass runs. A change of leadership ends every wait.
    public enum Next: Equatable, Sendable {
        /// After a change.
        case idle
        /// After a change, or after this time at the latest.
        case after(Duration)
        /// After this time, even if there is a change before.
        case sleep(Duration)
    }

    public struct Timing: Sendable {
        /// The shortest time from the end of a pass to one that a change causes.
        public var minimumInterval: Duration
        /// The time from a pass that throws to the next one.
        public var retryInterval: Duration
        /// The time from the call of `run` to the earliest pass.
        public var startDelay: Duration

        public init(
            minimumInterval: Duration = .milliseconds(50), retryInterval: Duration = .seconds(1),
            startDelay: Duration = .zero
        ) {
            self.minimumInterval = minimumInterval
            self.retryInterval = retryInterval
            self.startDelay = startDelay
        }

        /// Uses one interval for all three times.
        public static func paced(by interval: Duration) -> Timing {
            Timing(minimumInterval: interval, retryInterval: interval, startDelay: interval)
        }
    }

    private typealias Pass = (Leadership?) async throws -> Next

    /// A verb phrase, such as "remove expired files". A failure is logged as "cannot" and the name.
    public let name: String
    /// Called after the last pass of a term, and when the leader's `run` is cancelled.
    public var onStepDown: @Sendable () -> Void = {}
    private let timing: Timing
    private let makeChangeTest: @Sendable (ClusterState) -> DutyAlarm.ChangeTest
    private let makePass: @Sendable () -> Pass
    private var runsOnFollowers = true

    /// - Parameter key: the part of the state that the duty depends on. It is computed on the apply thread after each
    ///   batch, so it must be cheap: a counter or a flag.
    public init<Key: Equatable & Sendable>(
        name: String, wakesOn key: @escaping @Sendable (ClusterState) -> Key, timing: Timing = Timing(),
        pass: @escaping @Sendable (Leadership) async throws -> Next
    ) {
        self.init(name: name, wakesOn: key, timing: timing, progress: ()) { leadership, _ in
            try await pass(leadership)
        }
    }

    /// - Parameter initial: what one pass leaves for the next. Each term starts with this value.
    public init<Key: Equatable & Sendable, Progress: Sendable>(
        name: String, wakesOn key: @escaping @Sendable (ClusterState) -> Key, timing: Timing = Timing(),
        progress initial: Progress, pass: @escaping @Sendable (Leadership, inout Progress) async throws -> Next
    ) {
        self.init(onEveryNode: name, wakesOn: key, timing: timing, progress: initial) { leadership, progress in
            guard let leadership else { return .idle }
            return try await pass(leadership, &progress)
        }
        runsOnFollowers = false
    }

    /// A duty in which followers have a part too. Their passes get no leadership.
    public init<Key: Equatable & Sendable, Progress: Sendable>(
        onEveryNode name: String, wakesOn key: @escaping @Sendable (ClusterState) -> Key, timing: Timing = Timing(),
        progress initial: Progress, pass: @escaping @Sendable (Leadership?, inout Progress) async throws -> Next
    ) {
        self.name = name
        self.timing = timing
        makeChangeTest = { state in
            let seen = key(state)
            let version = state.machineVersion
            return { key($0) != seen || $0.machineVersion != version }
        }
        makePass = {
            var progress = initial
            return { leadership in try await pass(leadership, &progress) }
        }
    }

    /// The change key of a duty that depends only on time.
    public static let timeOnly: @Sendable (ClusterState) -> Bool = { _ in false }

    /// Runs until the task is cancelled and the current pass has returned.
    public func run(on cluster: any DutyHost, logger: Logger) async {
        if timing.startDelay > .zero { try? await Task.sleep(for: timing.startDelay) }
        let alarm = DutyAlarm(on: cluster)
        var seen = cluster.standing
        await withDiscardingTaskGroup { group in
            group.addTask { await runPasses(on: cluster, alarm: alarm, logger: logger) }
            for await standing in cluster.standings where standing != seen {
                seen = standing
                alarm.interrupt()
            }
        }
    }

    private func runPasses(on cluster: any DutyHost, alarm: DutyAlarm, logger: Logger) async {
        defer { alarm.stopWatching() }
        var failures = DutyFailureLog(duty: name, logger: logger)
        var current: Leadership?
        var pass = makePass()
        while !Task.isCancelled {
            let leadership = arm(alarm, on: cluster)
            if leadership != nil, let delay = cluster.dutyDelay {
                await alarm.wait(for: .sleep(delay), minimumInterval: .zero)
                continue
            }
            if leadership != current {
                if current != nil { onStepDown() }
                current = leadership
                pass = makePass()
            }
            var next = Next.sleep(timing.retryInterval)
            do {
                next = try await pass(leadership)
            } catch {
                if !Task.isCancelled { failures.record(error) }
            }
            let isWorking = leadership != nil || runsOnFollowers
            await alarm.wait(for: next, minimumInterval: isWorking ? timing.minimumInterval : .zero)
        }
        if current != nil { onStepDown() }
    }

    /// Sets the alarm before the pass reads anything, so that no change is missed.
    private func arm(_ alarm: DutyAlarm, on cluster: any DutyHost) -> Leadership? {
        alarm.reset()
        guard runsOnFollowers || cluster.standing.role == .leader else {
            alarm.stopWatching()
            return nil
        }
        alarm.watch(makeChangeTest)
        if let leadership = cluster.leadership { return leadership }
        guard cluster.standing.role == .leader else { return nil }
        // This node is elected, and any batch may complete its recovery.
        alarm.watch { _ in { _ in true } }
        return cluster.leadership
    }
}
