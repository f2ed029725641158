package import APICore
package import ClusterState
import Orchestration
import RaftServer
package import Storage
import SwiftProtobuf

/// Commits a score, and stores a named one in PostgreSQL.
package struct ScoreWriter: RequestHandler {
    package let context: APIContext
    private let history: StoredHistory?

    package init(_ context: APIContext, history: StoredHistory?) {
        self.context = context
        self.history = history
    }

    /// - Returns: the score as the state has it.
    package func commit(_ command: FeedbackGiven, on key: TaskKey, _ call: Call) async throws(Problem)
        -> FeedbackRecord?
    {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.feedbackGiven(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
        let score = cluster.state.scores(on: key).first { $0.name == command.feedback.name }
        if let score, !score.name.isEmpty {
            do throws(StorageError) {
                try await history?.learning.store(score, on: key, in: cluster.state)
            } catch {
                throw Problem(error)
            }
        }
        return score
    }
}

extension FeedbackGiven {
    /// For the task's current run. The caller sets the score.
    package init(on task: StoredTask, by giver: String) {
        self.init()
        taskID = task.key.id
        taskType = task.taskType
        createdBy = task.createdBy
        feedback.givenBy = giver
        feedback.runAttempt = task.execution.runAttempt
    }
}
