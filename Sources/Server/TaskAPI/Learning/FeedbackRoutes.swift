package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
package import Storage
import SwiftProtobuf
import Telemetry

/// The prediction before a task, and the feedback after it.
package struct FeedbackRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let submission: TaskSubmission
    let history: StoredHistory?

    package init(_ context: APIContext, submission: TaskSubmission, history: StoredHistory?) {
        self.context = context
        self.submission = submission
        self.history = history
    }

    private var tasks: TaskReader { submission.tasks }
    package var schemas: [NamedSchema] { Schemas.prediction + Schemas.feedback }

    package var routes: [Route] {
        let path = "/api/v1/tasks/{task_id}/feedback"
        return [
            Route(
                method: .post, path: "/api/v1/predict/task", access: .needs(.createTasks), operation: "predict_task",
                summary: "Predict a task's success, duration, cost and quality. Nothing is stored.",
                body: .json(schema: "NewTask", isOptional: false),
                responses: [.init(200, "The prediction.", schema: "Prediction")], handler: submission.predictTask),
            Route(
                method: .post, path: path, access: .needsForTask(.executeTasks), operation: "give_feedback",
                summary: "Score a finished task's result. A later score replaces an earlier one of its name.",
                body: .json(schema: "NewFeedback", isOptional: false),
                responses: [
                    .init(200, "The feedback.", schema: "Feedback"),
                    .init(409, "The task has not finished, or not all nodes have been upgraded.", schema: "Problem"),
                ], handler: giveFeedback),
            Route(
                method: .get, path: path, access: .needs(.readTasks), operation: "read_feedback",
                summary: "Get the overall score of a task's current run.",
                responses: [.init(200, "The feedback; its fields are null if there is none.", schema: "Feedback")],
                handler: readFeedback),
        ]
    }

    private func giveFeedback(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        var fields = try fields(of: call, known: ["score", "comment", "name"])
        fields.require("score")
        let scorePpm = UInt32(((fields.number("score", 0...1) ?? 0) * 1e6).rounded())
        let comment = fields.text("comment", 0...Limits.version1.commentBytes) ?? ""
        let name = fields.text("name", 1...Limits.version1.identifierBytes) ?? ScoreName.overall
        if !ScoreName.isValid(name) { fields.refuse("name", "must be \(ScoreName.expectation)") }
        try fields.check()
        let state = try await newest()
        try state.requireLearning()
        let task = try await tasks.document(key, state, isStrong: true)
        guard task.status.isTerminal else {
            throw Problem(.wrongState, "the task has not finished: it is \(task.status.name)")
        }
        var command = FeedbackGiven(on: task, by: call.caller.name)
        command.feedback.scorePpm = scorePpm
        command.feedback.comment = comment
        if name == ScoreName.overall {
            command.agents = Set(task.currentExecutions.filter { $0.status == .completed }.map(\.agent)).sorted()
            if let earlier = try await feedback(on: task, in: state) { command.previousPpm = earlier.scorePpm }
        } else {
            try await checkNamedScore(name, on: task, in: state)
            command.feedback.name = name
        }
        let score = try await ScoreWriter(context, history: history).commit(command, on: key, call)
        return answer(score, on: key)
    }

    private func checkNamedScore(_ name: String, on task: StoredTask, in state: ClusterState) async throws(Problem) {
        try state.require(version: ClusterState.trendsSince, for: "a score with a name")
        let scores = try await ScoreReader(history: history, state: state).scores(of: [task])[0]
        let limit = Limits.version1.scoresPerTask
        guard scores.count(where: { !$0.name.isEmpty && $0.name != name }) < limit else {
            throw Problem(.wrongState, "the task has \(limit) named scores, which is the limit; use one of their names")
        }
    }

    private func readFeedback(_ call: Call) async throws(Problem) -> Answer {
        let (key, state) = (try key(call), try await newest())
        return answer(try await feedback(on: try await tasks.document(key, state, isStrong: true), in: state), on: key)
    }

    private func feedback(on task: StoredTask, in state: ClusterState) async throws(Problem) -> FeedbackRecord? {
        var feedback = state.feedback(on: task.key)
        if feedback == nil, state.task(task.key) == nil, state.machineVersion >= ClusterState.learningSince,
            let history, let identity = ClusterIdentity(state)
        {
            do throws(StorageError) {
                feedback = try await history.learning.feedback(on: task.key, of: identity)
            } catch {
                throw Problem(error)
            }
        }
        return feedback?.runAttempt == task.execution.runAttempt ? feedback : nil
    }

    private func answer(_ feedback: FeedbackRecord?, on key: TaskKey) -> Answer {
        .json { json in
            json.field("task_id", key.id)
            json.scoreFields(feedback)
        }
    }
}
