import ClusterState
import JSON
import Orchestration
import SwiftProtobuf

/// Copies the results of finished scorers into their backtests, because apply cannot read a result. It also erases the
/// scorers whose comparisons are gone, which is too much work for the entry that removes those.
struct BacktestScores: Sendable {
    private static let interval = Duration.milliseconds(100)
    /// An unfinished dependent or the backlog of deletions can block an erasure for a long time.
    private static let blockedInterval = Duration.seconds(1)
    private static let actor = "backtests"

    let cluster: any ClusterService

    var duty: LeaderDuty {
        LeaderDuty(
            name: "collect and erase the scorers of backtests",
            wakesOn: { $0.backtestChangeCount &+ $0.documentChangeCount }
        ) { _ in
            let orphans = cluster.state.orphanedScorers(tenant: Cluster.defaultTenant)
            var isWaiting = false
            for backtest in cluster.state.backtests {
                for number in backtest.openRuns {
                    guard let scorer = TaskKey(tenant: backtest.tenant, id: backtest.runs[Int(number)].scoreTaskID)
                    else { continue }
                    isWaiting = true
                    try await collect(scorer, isOrphan: orphans.contains(scorer.id), forRun: number, of: backtest)
                }
            }
            guard orphans.isEmpty else { return try await erase(orphans) }
            return isWaiting ? .sleep(Self.interval) : .idle
        }
    }

    private func erase(_ orphans: [String]) async throws -> LeaderDuty.Next {
        var command = TasksErased()
        command.taskIds = orphans
        command.requestedBy = Self.actor
        _ = try await cluster.commit(.tasksErased(command), tenant: Cluster.defaultTenant)
        let isBlocked = cluster.state.orphanedScorers(tenant: Cluster.defaultTenant) == orphans
        return .sleep(isBlocked ? Self.blockedInterval : Self.interval)
    }

    /// An orphan's cost is collected even if it still runs, because its erasure follows.
    private func collect(
        _ scorer: TaskKey, isOrphan: Bool, forRun number: UInt32, of backtest: BacktestRecord
    ) async throws {
        let state = cluster.state
        var command = BacktestScored()
        command.place.backtest = backtest.id
        command.place.run = number
        // A scorer that has left the state may have spent its whole budget.
        command.costMicroUsd = backtest.runs[Int(number)].scoreMicroUsd
        if let task = state.task(scorer) {
            // Its children continue after its result, and spend from its share of the budget.
            guard (task.status.isTerminal && !state.hasUnfinishedDescendants(scorer)) || isOrphan else { return }
            command.costMicroUsd = task.record.costMicroUsd &+ task.record.descendantCostMicroUsd
            if task.status == .completed, let result = state.result(of: scorer) {
                command.score = Self.score(in: JSONValue.read(try await state.load(result))?["data"]) ?? ""
            }
        }
        _ = try await cluster.commit(.backtestScored(command), tenant: backtest.tenant)
    }

    private static func score(in data: JSONValue?) -> String? {
        let value = data?["score"] ?? data
        if let isGood = value?.boolValue { return isGood ? "1" : "0" }
        return value?.numberValue.flatMap { $0.isFinite ? "\($0)" : nil }
    }
}
