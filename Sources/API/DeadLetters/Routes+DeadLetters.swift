import Access
import HTTPTypes
import JSON

extension Handlers {
    var deadLetters: [Route] {
        let list = "/api/v1/dead-letters"
        return [
            Route(
                method: .get, path: list, access: .needs(.readTasks), operation: "list_dead_letters",
                summary:
                    "Tasks that failed by deadline, poison or max_attempts and wait for somebody to look, newest first.",
                query: PageRequest.parameters + [.consistency], headers: ["X-Amas-Index"],
                responses: [.init(200, "A page.", schema: "DeadLetterList")], handler: listDeadLetters),
            Route(
                method: .post, path: "\(list)/{task_id}/replay", access: .needsForTask(.executeTasks),
                operation: "replay_dead_letter", summary: "Runs the task again, with all its attempts.",
                headers: ["Idempotency-Key"], body: .json(schema: "Nothing", isOptional: true),
                responses: [.init(202, "It will run.", schema: "Task")], handler: replayDeadLetter),
            Route(
                method: .delete, path: "\(list)/{task_id}", access: .needsForTask(.executeTasks),
                operation: "purge_dead_letter", summary: "Takes a task off the list; the task itself stays readable.",
                responses: [.init(204, "It is off the list.")], handler: purgeDeadLetter),
        ]
    }
}

extension Schemas {
    static let deadLetters: [(name: String, schema: JSONValue)] = [
        (
            "DeadLetter",
            object(
                [
                    "task_id": string, "title": string, "task_type": string, "created_by": string,
                    "reason": ["type": "string", "enum": ["deadline", "max_attempts", "poison"]], "message": string,
                    "attempts": integer, "failed_at": time,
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
