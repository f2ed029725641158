package import ClusterState
import Orchestration
import SwiftProtobuf

/// Runs dry replays. The request and the outcome go through the log, so the worker can use any node.
package struct DryReplays: Sendable {
    package struct Report: Sendable {
        package let outcome: ReplayOutcomeCode
        package let message: String
    }

    private static let pollInterval = Duration.milliseconds(10)

    let cluster: any ClusterService

    /// Nil if no worker has reported before the deadline, or if the calling task is cancelled.
    package func run(
        step: UInt32, of task: TaskKey, on version: String, until deadline: ContinuousClock.Instant
    ) async throws(WorkerError) -> Report? {
        var command = ReplayRequested()
        command.taskID = task.id
        command.step = step
        command.version = version
        switch try await cluster.commit(.replayRequested(command), tenant: task.tenant) {
        case .done(let id): return await report(of: id, until: deadline)
        case .rejected(let rejection): throw .rejected(rejection)
        case .task, .replayed, .batch: throw .unexpectedOutcome
        }
    }

    private func report(of id: UInt64, until deadline: ContinuousClock.Instant) async -> Report? {
        while let replay = cluster.state.replay(id), ContinuousClock.now < deadline, !Task.isCancelled {
            if replay.outcomeCode != .undecided { return Report(outcome: replay.outcomeCode, message: replay.message) }
            try? await Task.sleep(for: Self.pollInterval)
        }
        return nil
    }
}
