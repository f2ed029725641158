import APICore
import APISupport
import ClusterState
import JSON
import Storage
import SwiftProtobuf
import Telemetry
import Workers

extension BacktestRecord {
    func writeSummary(to json: inout JSONWriter) {
        json.field("backtest_id", name)
        json.field("agent", spec.agent)
        json.field("status", isRunning ? "running" : isCancelled ? "cancelled" : "completed")
        json.field("created_by", spec.grant.user)
        json.field("created_at", WallTime(unsigned: createdWall).rfc3339)
        json.field("completed_at", isRunning ? nil : WallTime(unsigned: endedWall).rfc3339)
        json.field("version", version: spec.version)
        json.field("model", spec.model.isEmpty ? ModelChoice.automatic : spec.model)
        json.field("scorer", spec.scorer.isEmpty ? nil : spec.scorer)
        json.field("budget_usd", decimal: spec.budgetMicroUsd, digits: 6)
        json.field("spent_usd", decimal: runs.indices.map(spent).reduce(0, &+), digits: 6)
        json.field("overrides", strings: spec.instructions.overrides)
        Self.writeCounts(of: runs.filter { !$0.isControl }, to: &json)
        json.name("control")
        let controls = runs.filter(\.isControl)
        guard !controls.isEmpty else { return json.null() }
        json.object { json in
            json.field("version", version: spec.controlVersion)
            Self.writeCounts(of: controls, to: &json)
        }
    }

    private static func writeCounts(of runs: [BacktestRun], to json: inout JSONWriter) {
        json.field("total", runs.count)
        json.field("finished", runs.count { $0.outcomeCode != .undecided })
        json.name("outcomes")
        json.object { json in
            for outcome in BacktestOutcomeCode.allCases {
                guard let name = outcome.name else { continue }
                json.name(name)
                json.integer(runs.count { $0.outcomeCode == outcome })
            }
        }
    }

    func write(in state: ClusterState, to json: inout JSONWriter) {
        writeSummary(to: &json)
        json.field("prompt", spec.prompt)
        json.name("runs")
        write(runs: runs.indices.filter { !runs[$0].isControl }, in: state, to: &json)
        json.name("control_runs")
        write(runs: runs.indices.filter { runs[$0].isControl }, in: state, to: &json)
    }

    private func write(runs numbers: [Int], in state: ClusterState, to json: inout JSONWriter) {
        json.array(of: numbers) { json, number in
            let run = runs[number]
            json.object { json in
                json.field("number", number)
                run.writeOutcome(state.comparison(ofRun: number, in: self), to: &json)
                json.field("before", object: run.before.write)
                json.field("after", object: run.after.write)
                json.field("spent_usd", decimal: spent(onRun: number), digits: 6)
                json.field("score", raw: run.score.isEmpty ? nil : Array(run.score.utf8))
                json.field("score_task_id", run.scoreTaskID.isEmpty ? nil : run.scoreTaskID)
            }
        }
    }

    func writeComparison(ofRun number: Int, in state: ClusterState, to json: inout JSONWriter) {
        let comparison = state.comparison(ofRun: number, in: self)
        runs[number].writeOutcome(comparison, to: &json)
        json.name("rows")
        json.array(of: comparison?.rows ?? []) { json, row in
            json.object { json in
                json.field("name", row.name)
                json.field("before", row.hasBefore ? row.before : nil)
                json.field("after", row.hasAfter ? row.after : nil)
            }
        }
    }
}

extension BacktestRun {
    fileprivate func writeOutcome(_ comparison: BacktestComparison?, to json: inout JSONWriter) {
        json.field("task_id", taskID)
        json.field("subject", comparison?.subject.isEmpty == false ? comparison?.subject : nil)
        json.field("outcome", outcomeCode.name)
        json.name("first_difference")
        guard outcomeCode != .undecided, outcomeCode != .same else { return json.null() }
        let missing = "no details: the task was deleted, the run found no worker, or 30 days have passed"
        json.object { json in
            json.field("checkpoint", comparison?.checkpoint.isEmpty == false ? comparison?.checkpoint : nil)
            json.field("message", comparison?.message ?? missing)
        }
    }
}

extension ModelTotals {
    fileprivate func write(to json: inout JSONWriter) {
        json.field("cost_usd", decimal: costMicroUsd, digits: 6)
        json.field("tokens", tokens)
        json.field("model_seconds", decimal: milliseconds, digits: 3)
    }
}
