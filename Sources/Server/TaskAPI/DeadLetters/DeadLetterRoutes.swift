package import APICore
package import APISupport
import Access
import HTTPTypes
import JSON

/// Lists, replays and purges dead letters.
package struct DeadLetterRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    let commands: TaskCommands

    package init(_ context: APIContext, commands: TaskCommands) {
        self.context = context
        self.commands = commands
    }

    package var schemas: [NamedSchema] { Schemas.deadLetters }

    package var routes: [Route] {
        let list = "/api/v1/dead-letters"
        return [
            Route(
                method: .get, path: list, access: .needs(.readTasks), operation: "list_dead_letters",
                summary:
                    "List dead letters (tasks that failed by deadline, poison or max_attempts), newest first.",
                query: PageRequest.parameters + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "One page of results.", schema: "DeadLetterList")], handler: listDeadLetters),
            Route(
                method: .post, path: "\(list)/{task_id}/replay", access: .needsForTask(.executeTasks),
                operation: "replay_dead_letter",
                summary:
                    "Run a dead letter again from the start, which repeats its effects. To continue it, use resume.",
                headers: ["Idempotency-Key"], body: .json(schema: "Nothing", isOptional: true),
                responses: [.init(202, "The task will run.", schema: "Task")], handler: replayDeadLetter),
            Route(
                method: .delete, path: "\(list)/{task_id}", access: .needsForTask(.executeTasks),
                operation: "purge_dead_letter",
                summary: "Remove a task from the dead-letter list. The task stays readable.",
                responses: [.init(204, "Removed from the list.")], handler: purgeDeadLetter),
        ]
    }
}

extension Schemas {
    static let deadLetters: [NamedSchema] = [
        (
            "DeadLetter",
            object(
                [
                    "task_id": string, "title": string, "task_type": string, "created_by": string,
                    "assignee": Schemas.nullable(string),
                    "reason": ["type": "string", "enum": ["deadline", "max_attempts", "poison", "outcome_unknown"]],
                    "message": string, "attempts": integer, "failed_at": time,
                ], required: ["task_id", "reason", "failed_at"])
        ),
        (
            "DeadLetterList",
            object(
                ["dead_letters": list(of: reference("DeadLetter")), "total": integer, "next_cursor": nullable(string)],
                required: ["dead_letters", "total", "next_cursor"])
        ),
    ]
}
