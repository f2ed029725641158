package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import Telemetry

/// Reads the scores of a task, and exports tasks with their scores.
package struct ScoreRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    private let tasks: TaskReader
    private let database: HistoryReader
    private let conversations: ConversationRoutes

    package init(_ context: APIContext, tasks: TaskReader, database: HistoryReader, conversations: ConversationRoutes) {
        self.conversations = conversations
        self.context = context
        self.tasks = tasks
        self.database = database
    }

    package var schemas: [NamedSchema] { Schemas.scoreLists }

    package var routes: [Route] {
        let status = QueryParameter("status", "The task's status.", Schemas.word(TaskStatus.allCases.map(\.name)))
        return [
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/scores", access: .needs(.readTasks),
                operation: "read_scores", summary: "Get all scores of a task's current run.",
                responses: [.init(200, "The scores.", schema: "TaskScores")], handler: readScores),
            Route(
                method: .get, path: "/api/v1/scores", access: .needs(.readTasks), operation: "export_scores",
                summary: "Export tasks with their input, result and scores, newest first.",
                query: [status] + TaskFilter.queryParameters + PageRequest.parameters,
                responses: [.init(200, "One page of tasks.", schema: "ScoredTaskList")], handler: export),
        ]
    }

    private func readScores(_ call: Call) async throws(Problem) -> Answer {
        let state = try await newest()
        let task = try await tasks.document(try key(call), state, isStrong: true)
        let scores = try await ScoreReader(history: database.history, state: state).scores(of: [task])[0]
        return .json { json in
            json.field("task_id", task.key.id)
            json.scoreList(scores)
        }
    }

    /// Unlike the task list, it fails without PostgreSQL, because a partial export would look complete.
    private func export(_ call: Call) async throws(Problem) -> Answer {
        let state = try await newest()
        var query = try TaskListQuery(call, limits, in: state)
        query.filter.hiddenCreators = try await database.hiddenCreators(call)
        var page = try await database.query("exports") { [query] (history, _) async throws(StorageError) in
            try await history.tasks.list(query, over: state)
        }
        if let visibility = visibility(for: call) {
            page.tasks = try await visibility.shown(page.tasks, of: \.ownership)
        }
        let scores = try await ScoreReader(history: database.history, state: state).scores(of: page.tasks)
        var messages: [[UInt8]?] = []
        for task in page.tasks { messages.append(try await conversations.message(of: task, in: state, call)) }
        var answer = Answer.json { json in
            json.name("tasks")
            json.array(of: page.tasks.indices) { json, place in
                json.object { json in
                    Self.write(page.tasks[place], scores[place], to: &json)
                    json.field("message", raw: messages[place])
                }
            }
            json.field("total", page.total)
            json.field("next_cursor", page.next?.text)
        }
        answer.link(next: page.next?.text, of: call)
        return answer
    }

    private static func write(_ task: StoredTask, _ scores: [FeedbackRecord], to json: inout JSONWriter) {
        json.name("task")
        TaskResponse(task).write(to: &json)
        json.scoreList(scores)
    }
}

extension Schemas {
    fileprivate static let scoreLists: [NamedSchema] = [
        ("Score", record(["name": string, "score": number, "comment": string, "given_by": string, "given_at": time])),
        ("TaskScores", record(["task_id": string, "scores": list(of: reference("Score"))])),
        (
            "ScoredTaskList",
            page(
                "tasks",
                of: record(["task": reference("Task"), "scores": list(of: reference("Score")), "message": anything]))
        ),
    ]
}
