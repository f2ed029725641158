package import APICore
package import APISupport
import Access
import HTTPTypes
package import Storage
import Telemetry
package import Workers

/// Creates, reads and controls tasks.
package struct TaskRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let commands: TaskCommands
    let submission: TaskSubmission
    let files: FileStore?
    let progress: ProgressBoard
    let workers: WorkerPresence
    let journal: JournalReader
    let deletions: Counter
    let messages: Counter

    package init(
        _ context: APIContext, commands: TaskCommands, submission: TaskSubmission, files: FileStore?,
        progress: ProgressBoard, workers: WorkerPresence, journal: JournalReader
    ) {
        self.context = context
        self.commands = commands
        self.submission = submission
        self.files = files
        self.progress = progress
        self.workers = workers
        self.journal = journal
        deletions = context.registry.counter("amas_tasks_deleted_total", help: "Tasks deleted on request.")
        messages = context.registry.counter(
            "amas_task_messages_total", help: "Messages that clients sent to tasks through this node.")
    }

    var tasks: TaskReader { commands.tasks }
    package var routes: [Route] { lifecycle + decisions + [messageRoute, childrenRoute] }
    package var schemas: [NamedSchema] { Schemas.tasks + Schemas.messagesAndChildren }

    private var lifecycle: [Route] {
        let task = { (status: Int, text: String) in Route.Response(status, text, schema: "Task") }
        return [
            Route(
                method: .post, path: "/api/v1/tasks", access: .needs(.createTasks), traits: RouteTraits(log: .failures),
                operation: "create_task",
                summary: "Create a task. It is accepted once a quorum has written it to disk.",
                headers: ["Idempotency-Key", "Prefer"],
                body: .json(schema: "NewTask", isOptional: false), responses: [task(201, "Accepted.")],
                handler: submission.submitTask),
            Route(
                method: .get, path: "/api/v1/tasks", access: .needs(.readTasks), operation: "list_tasks",
                summary: "List tasks, newest first.", query: Self.listParameters, headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "TaskList")], handler: listTasks),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}", access: .needs(.readTasks), operation: "read_task",
                summary: "Get a task with its full result.", query: [.consistency],
                headers: ["X-Amas-Index", "Prefer", "If-None-Match"],
                responses: [task(200, "The task.")], handler: readTask),
            Route(
                method: .get, path: "/api/v1/tasks/{task_id}/progress", access: .needs(.readTasks),
                operation: "read_progress", summary: "Get a task's progress.", query: [.consistency],
                headers: ["X-Amas-Index"], responses: [.init(200, "The progress.", schema: "Progress")],
                handler: readProgress),
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/execute", access: .needsForTask(.executeTasks),
                operation: "execute_task",
                summary:
                    "Start a held task, or rerun a finished one from its start. A rerun repeats effects; see resume.",
                headers: ["Idempotency-Key"], body: .json(schema: "Nothing", isOptional: true),
                responses: [
                    task(202, "The task will run."),
                    .init(
                        409, "The task is running, or its data was not retained.", schema: "Problem"),
                ], handler: executeTask),
            Route(
                method: .post, path: "/api/v1/tasks/{task_id}/cancel", access: .needsForTask(.cancelTasks),
                operation: "cancel_task", summary: "Cancel a task. A result that commits first takes precedence.",
                headers: ["Idempotency-Key"], body: .json(schema: "Cancellation", isOptional: true),
                responses: [
                    task(202, "The task is being cancelled, or was cancelled."),
                    .init(409, "The task has already finished with another status.", schema: "Problem"),
                ], handler: cancelTask),
            Route(
                method: .delete, path: "/api/v1/tasks/{task_id}", access: .needsForTask(.deleteTasks),
                operation: "delete_task",
                summary: "Delete a finished task with its results, events and deliveries. Its audit records stay.",
                responses: [
                    .init(204, "The task is deleted."),
                    .init(409, "The task has not finished, or an unfinished task depends on it.", schema: "Problem"),
                ], handler: deleteTask),
        ]
    }

    private var decisions: [Route] {
        let task = "/api/v1/tasks/{task_id}"
        let decision = {
            (word: String, operation: String, summary: String, handler: @escaping Route.Handler) in
            Route(
                method: .post, path: "\(task)/\(word)", access: .needsForTask(.approveSteps),
                operation: operation, summary: summary, headers: ["Idempotency-Key"],
                body: .json(schema: "Decision", isOptional: true),
                responses: [
                    .init(202, "The decision is recorded.", schema: "Task"),
                    .init(409, "No step is awaiting approval.", schema: "Problem"),
                ], handler: handler)
        }
        return [
            decision(
                "approve", "approve_step", "Approve a step that is awaiting approval, so that it can start.",
                approveStep),
            decision("reject", "reject_step", "Reject a step that is awaiting approval, so that it fails.", rejectStep),
            Route(
                method: .get, path: "\(task)/executions", access: .needs(.readTasks), operation: "list_executions",
                summary: "List all step attempts of a task, with node, usage and provider calls.",
                query: PageRequest.parameters + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "ExecutionList")], handler: listExecutions),
        ]
    }
}
