public import ClusterState
import Glibc
import RaftServer
import SwiftProtobuf
public import Telemetry

/// On the leader, folds the histories of tasks into the payload store, and unfolds those that run again.
public struct HistoryFolder: Sendable {
    private struct Refused: Error, CustomStringConvertible {
        let outcome: Outcome

        var description: String { "the command has the outcome \(outcome)" }
    }

    /// The time of an entry, and when this node saw it. The state's time stands still in an idle cluster.
    private struct Observation: Sendable {
        var time = ClusterTime.zero
        var instant = ContinuousClock.now
    }

    private static let checkInterval = Duration.seconds(1)

    private let cluster: any ClusterService
    private let delay: Duration
    private let volumeBytes: UInt64
    private let folds: Counter
    private let unfoldedPages: Counter

    /// - Parameter delay: how long a history stays in memory while there is room for it.
    public init(cluster: any ClusterService, delay: Duration, dataDirectory: String, registry: MetricsRegistry) {
        self.cluster = cluster
        self.delay = delay
        var volume = statvfs()
        volumeBytes = statvfs(dataDirectory, &volume) == 0 ? UInt64(volume.f_blocks) * UInt64(volume.f_frsize) : 0
        folds = registry.counter("amas_history_folds_total", help: "Folds of task histories that this node proposed.")
        unfoldedPages = registry.counter(
            "amas_history_unfolded_pages_total",
            help: "Pages of folded histories that this node brought back as leader.")
        registry.gauge(
            "amas_history_budget_used_ratio", help: "Share of history_limit_bytes that is used.", unit: .ratio,
            sampledBy: { Double(cluster.state.foldedBytes) / Double(cluster.state.historyLimitBytes) })
        registry.gauge(
            "amas_history_folded_bytes", help: "Bytes of checkpoints and streams that are folded to disk.",
            unit: .bytes,
            sampledBy: { Double(cluster.state.foldedBytes) })
        registry.gauge(
            "amas_history_folded_tasks", help: "Tasks whose whole history is on disk.",
            sampledBy: { Double(cluster.state.foldedTaskCount) })
        registry.gauge(
            "amas_history_unfolding_tasks", help: "Folded tasks that are queued to run.",
            sampledBy: { Double(cluster.state.unfoldingTaskCount) })
        registry.gauge(
            "amas_history_braked_users", help: "Users who are slowed because their histories exceed their share.",
            sampledBy: { Double(cluster.state.brakedUserCount) })
    }

    public var duties: [LeaderDuty] {
        let folding = LeaderDuty(
            name: "fold the histories of tasks", wakesOn: { [$0.hasFoldableHistories, $0.isFoldingUrgent] },
            progress: Observation()
        ) { _, observation in try await foldSome(&observation) }
        let unfolding = LeaderDuty(
            name: "unfold the histories of tasks", wakesOn: { $0.unfoldChangeCount },
            timing: LeaderDuty.Timing(minimumInterval: .zero)
        ) { _ in try await unfoldSome() }
        return [folding, unfolding]
    }

    private func foldSome(_ observation: inout Observation) async throws -> LeaderDuty.Next {
        let state = cluster.state
        guard state.foldsHistories, state.hasFoldableHistories else { return .idle }
        if observation.time != state.now { observation = Observation(time: state.now) }
        let offset = Int64((ContinuousClock.now - observation.instant - delay) / .microseconds(1))
        let cutoff = UInt64(clamping: Int64(clamping: state.now.microseconds) + offset)
        let keys = state.tasksToFold(since: ClusterTime(microseconds: cutoff))
        guard let tenant = keys.first?.tenant else { return .after(Self.checkInterval) }
        var command = try await state.onPayloadThread { state throws(PayloadError) in try state.foldCommand(for: keys) }
        command.volumeBytes = volumeBytes
        folds.increment(by: try await Self.commit(.historiesFolded(command), tenant: tenant, on: cluster))
        return .after(.zero)
    }

    private func unfoldSome() async throws -> LeaderDuty.Next {
        let keys = cluster.state.tasksToUnfold
        guard !keys.isEmpty else { return .idle }
        unfoldedPages.increment(by: try await Self.unfold(keys, on: cluster))
        return .after(.zero)
    }

    /// Proposes one command, and returns the number of pages that it has brought back.
    fileprivate static func unfold(_ keys: [TaskKey], on cluster: any ClusterService) async throws -> Int {
        let command = try await cluster.state.onPayloadThread { state throws(PayloadError) in
            try state.unfoldCommand(for: keys)
        }
        return try await commit(.historiesUnfolded(command), tenant: keys[0].tenant, on: cluster)
    }

    private static func commit(_ body: Command.OneOf_Body, tenant: String, on cluster: any ClusterService) async throws
        -> Int
    {
        let outcome = try await cluster.propose(body, tenant: tenant, act: nil)
        guard case .done(let count) = outcome else { throw Refused(outcome: outcome) }
        return Int(count)
    }
}

extension ClusterService {
    private static var brakeDelay: Duration { .milliseconds(500) }

    /// Delays the response to a checkpoint that is stored already, if the histories of its user exceed their share.
    public func brake(_ user: String) async {
        // A flush has the operations of other users too. It refuses this user's next checkpoint instead.
        if BatchPlace.current == nil, state.isBraked(user) { try? await Task.sleep(for: Self.brakeDelay) }
    }

    /// Unfolds a task that has finished while it was folded, so that it can run again.
    public func unfoldIfFinished(_ key: TaskKey) async throws {
        while state.isFolded(key), state.task(key)?.status.isTerminal == true {
            _ = try await HistoryFolder.unfold([key], on: self)
        }
    }
}
