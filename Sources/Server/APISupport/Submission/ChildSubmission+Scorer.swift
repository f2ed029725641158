package import APICore
import Access
package import ClusterState
package import JSON
import Orchestration
import SwiftProtobuf

extension ChildSubmission {
    /// The task that scores one pair of results, in the name of the backtest's user. Apply gives it its budget.
    package func prepare(scoring pair: JSONValue, for backtest: BacktestSpec, team: String) async throws(Problem)
        -> SubmitTask
    {
        guard var user = accounts.principal(of: backtest.grant), user.may(.createTasks) else {
            throw .invalid("scorer", "the user \(backtest.grant.user) has no account, or may not create tasks")
        }
        guard let scorer = submission.cluster.state.agent(tenant: user.tenant, id: backtest.scorer)?.record,
            scorer.spec.isShared || user.reaches(scorer.ownership), !scorer.spec.queue.isEmpty,
            let type = scorer.spec.taskTypes.first
        else { throw .invalid("scorer", "there is no agent \(backtest.scorer) that a worker runs") }
        user.defaultTeam = team
        let task: JSONValue = [
            "title": .string("Score a backtest of \(backtest.agent)"), "task_type": .string(type),
            "agents": [.string(backtest.scorer)], "parameters": pair,
            "deadline_seconds": .integer(Int64(BacktestLimits.runMilliseconds / 1_000)),
        ]
        var request = Call(posting: task.written(), to: TaskSubmission.route.path, as: user)
        request.bind(to: TaskSubmission.route)
        _ = try await authorizer.guarded(TaskSubmission.route).handler(request)
        var command = try await submission.submission(request).command
        command.spec.team = team
        command.spec.automation.isSilent = true
        // A recorded text that names an upload must not give the scorer the uploads of the backtest's user.
        command.spec.uploads = []
        return command
    }
}

extension ClusterState {
    /// One of these tasks that is the scorer of a backtest, or descends from one.
    package func scoringTask(among ids: [String], tenant: String) -> String? {
        var candidates: [String: String] = [:]
        for key in ids.compactMap({ TaskKey(tenant: tenant, id: $0) }) {
            let root = task(key)?.record.lineage.ancestors.last ?? key.id
            // Scorers fire no rule, which spares most live tasks the search.
            guard TaskKey(tenant: tenant, id: root).flatMap({ task($0) })?.spec.automation.isSilent != false else {
                continue
            }
            candidates[root] = key.id
        }
        guard !candidates.isEmpty else { return nil }
        for backtest in backtests where backtest.tenant == tenant && !backtest.spec.scorer.isEmpty {
            for run in backtest.runs {
                if let id = candidates[run.scoreTaskID] { return id }
            }
        }
        return nil
    }
}
