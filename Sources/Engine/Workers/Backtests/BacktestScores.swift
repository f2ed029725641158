import ClusterState
import JSON
import Orchestration
import SwiftProtobuf

/// Copies the results of finished scorers into their backtests. Apply cannot read a result.
struct BacktestScores: Sendable {
    private static let interval = Duration.milliseconds(100)

    let cluster: any ClusterService

    var duty: LeaderDuty {
        LeaderDuty(name: "collect the scores of backtests", wakesOn: { $0.backtestChangeCount }) { _ in
            var isWaiting = false
            for backtest in cluster.state.backtests {
                for number in backtest.openRuns {
                    guard let scorer = TaskKey(tenant: backtest.tenant, id: backtest.runs[Int(number)].scoreTaskID)
                    else { continue }
                    isWaiting = true
                    try await collect(scorer, forRun: number, of: backtest)
                }
            }
            return isWaiting ? .sleep(Self.interval) : .idle
        }
    }

    private func collect(_ scorer: TaskKey, forRun number: UInt32, of backtest: BacktestRecord) async throws {
        let state = cluster.state
        var command = BacktestScored()
        command.place.backtest = backtest.id
        command.place.run = number
        // A scorer that has left the state may have spent its whole budget.
        command.costMicroUsd = backtest.runs[Int(number)].scoreMicroUsd
        if let task = state.task(scorer) {
            guard task.status.isTerminal else { return }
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
