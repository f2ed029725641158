import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Telemetry

extension TaskRoutes {
    var messageRoute: Route {
        Route(
            method: .post, path: "/api/v1/tasks/{task_id}/messages", access: .needsForTask(.executeTasks),
            operation: "send_message",
            summary: "Send a message to a task. It is kept until the task's agent receives it.",
            headers: ["Idempotency-Key"], body: .json(schema: "NewMessage", isOptional: false),
            responses: [
                .init(202, "The message is stored.", schema: "SentMessage"),
                .init(409, "The task has finished, or has no step for a worker.", schema: "Problem"),
            ], handler: sendMessage)
    }

    private func sendMessage(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let body = try JSONNode.object(call.body, fields: ["topic", "value"], limits, opaque: ["value"])
        var fields = BodyFields(body)
        let topic = fields.requiredText("topic", 1...Limits.version1.topicBytes)
        try fields.check()
        guard let value = body["value"] else { throw .invalid("value", "is required") }
        if !cluster.state.supportsSuspensions {
            try await newest().require(version: ClusterState.suspensionsSince, for: "a message")
        }
        try await provideFiles(in: call, to: key)
        var command = MessageSent(json: Array(call.body[value.range]), on: topic, to: key.id, from: call.caller.name)
        if let idempotency = try idempotency(call) { command.idempotency = idempotency }
        switch try await commands.propose(.messageSent(command), call) {
        case .accepted(let accepted):
            var answer = Answer.json(
                JSONValue(members: ["task_id": .string(key.id), "topic": .string(topic)]).written(), status: 202)
            answer.headers[.amasIndex] = cluster.state.revision.position
            if accepted.isReplayed { answer.headers[.idempotencyReplayed] = "true" } else { messages.increment() }
            return answer
        case .rejected(.unknownTask):
            let stored = try await tasks.stored(key).get()
            throw undelivered(stored.map { .wrongState($0.status) } ?? .unknownTask)
        case .rejected(let rejection): throw undelivered(rejection)
        }
    }

    /// Copies the files that a message names to its task, if the sender may read them.
    private func provideFiles(in call: Call, to key: TaskKey) async throws(Problem) {
        let files = submission.fileAccess
        let references = try files.references(in: call.body)
        guard !references.isEmpty, let task = try await newest().task(key), !task.status.isTerminal else { return }
        let destination = FileDestination(try await files.owner(of: key), tenant: key.tenant, user: call.caller.name)
        for reference in references {
            let source = try await files.provide(reference.id, to: destination, for: call)
            if let source, case .user = source.owner { try? await files.store().files.discard(source.stored.id) }
        }
    }

    private func undelivered(_ rejection: Rejection) -> Problem {
        guard let reason = rejection.reasonForSender else { return refusal(rejection) }
        if case .tooLarge = rejection { return Problem(.tooLarge, reason) }
        return Problem(.wrongState, "the message was not stored: \(reason)")
    }
}
