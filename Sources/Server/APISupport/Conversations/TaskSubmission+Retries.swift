package import APICore
import Access
package import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Storage
import SwiftProtobuf

/// What a turn has besides the fields of its request's body.
struct TurnOrigin: Sendable {
    var messageKey: UInt64 = 0
    /// The turn that it repeats, and that turn's task.
    var retried: (turn: TurnRecord, spec: TaskSpec)?

    func apply(to command: inout SubmitTask) {
        command.turn.messageKey = messageKey
        guard let (turn, spec) = retried else { return }
        command.turn.retries = turn.taskID
        command.turn.sender = turn.sender
        guard !spec.automation.source.isEmpty else { return }
        // The rule that posts the reply needs the event that the message came from.
        command.spec.automation.source = spec.automation.source
        command.spec.automation.context = spec.automation.context
        command.spec.automation.depth = spec.automation.depth
    }
}

extension TaskSubmission {
    /// Sends a failed or cancelled turn's message again. A turn has one retry, which a repeated call returns.
    /// The route has checked that the caller may use the conversation.
    ///
    /// A turn and the steering messages that were stopped with it are retried together, whichever of them is named.
    package func retry(
        _ named: TurnRecord, of found: FoundConversation, _ call: Call, under idempotency: IdempotencyKey? = nil
    ) async throws(Problem) -> TaskCommands.Accepted {
        try cluster.state.require(version: ClusterState.chatsSince, for: "a retry")
        let turn = try await stoppedTurn(steeredBy: named, in: found) ?? named
        let accepted = try await resend(turn, of: found, call, under: idempotency)
        try await resendMessages(stoppedWith: turn, of: found, call)
        return accepted
    }

    /// The result of a request that has been accepted before, and whose node may have died in the middle of it.
    package func repeatedRetry(under idempotency: IdempotencyKey, in name: ConversationName, _ call: Call)
        async throws(Problem) -> TaskCommands.Accepted
    {
        let conflict = Problem(Rejection.idempotencyConflict)
        let first = try commands.firstOutcome(under: idempotency, call, despite: conflict)
        let reader = fileAccess.conversations
        guard let (found, retry) = try await reader.turn(of: first.key, named: name, in: cluster.state),
            let key = TaskKey(tenant: call.tenant, id: retry.retries),
            let turn = try await reader.turn(of: key, named: name, in: found.state)?.turn
        else { return first }
        try await resendMessages(stoppedWith: turn, of: found, call)
        return first
    }

    private func resendMessages(stoppedWith turn: TurnRecord, of found: FoundConversation, _ call: Call)
        async throws(Problem)
    {
        let token = call.caller.conversationToken
        let maySteer = token.map { cluster.state.conversationToken($0)?.spec.maySteer == true } ?? true
        // A token must not send the application's message.
        for message in try await stoppedMessages(of: turn, in: found) where message.isFromToken || token == nil {
            _ = try await resend(message, of: found, call, steering: maySteer)
        }
    }

    private func stoppedTurn(steeredBy message: TurnRecord, in found: FoundConversation) async throws(Problem)
        -> TurnRecord?
    {
        guard message.status == .cancelled, let key = TaskKey(tenant: message.tenant, id: message.offeredTo),
            let turn = try await fileAccess.conversations.turn(of: key, named: found.record.name, in: found.state)?.turn
        else { return nil }
        return turn.status == .completed ? nil : turn
    }

    /// The oldest first.
    private func stoppedMessages(of turn: TurnRecord, in found: FoundConversation) async throws(Problem) -> [TurnRecord]
    {
        let first = UInt64(turn.number) + 1
        var end = first + UInt64(ConversationLimits.openTurns)
        var messages: [TurnRecord] = []
        while true {
            let page = try await fileAccess.conversations.turns(
                of: found, from: first, before: end, limit: ConversationLimits.openTurns)
            guard let oldest = page.last else { return messages.reversed() }
            messages += page.filter { $0.status == .cancelled && $0.offeredTo == turn.taskID }
            end = UInt64(oldest.number)
        }
    }

    private func resend(
        _ turn: TurnRecord, of found: FoundConversation, _ call: Call, under idempotency: IdempotencyKey? = nil,
        steering: Bool = false
    ) async throws(Problem) -> TaskCommands.Accepted {
        if let earlier = try await existingRetry(of: turn, in: found) { return earlier }
        do throws(Problem) {
            if let refusal = found.state.refusal(ofRetrying: turn, in: found.record) {
                throw Problem(Rejection.conversation(refusal))
            }
            let spec = try await spec(of: turn, in: found.state)
            var message = call
            message.body = try await Self.body(repeating: turn, spec, steering: steering, in: found.state)
            let origin = TurnOrigin(messageKey: turn.retryKey, retried: (turn, spec))
            return try await submit(message, under: idempotency, to: found.record.name, from: origin)
        } catch {
            // Another request may have retried it meanwhile.
            guard
                let current = try await fileAccess.conversations.find(
                    found.record.name, tenant: call.tenant, in: newest()),
                let earlier = try await existingRetry(of: turn, in: current)
            else { throw error }
            return earlier
        }
    }

    /// `POST …/retry`
    /// - Parameter id: nil for the newest turn.
    package func retryTurn(_ id: String?, of found: FoundConversation, _ call: Call) async throws(Problem) -> Answer {
        let wait = try call.wait(limits: limits)
        let name = found.record.name
        var idempotency = try self.idempotency(call)
        idempotency?.route = "POST retry \(name.digest)"
        if let idempotency, found.state.knows(idempotency, tenant: call.tenant) {
            let first = try await repeatedRetry(under: idempotency, in: name, call)
            return try await respond(to: call, with: first, waiting: wait)
        }
        let reader = fileAccess.conversations
        var turn: TurnRecord?
        if id == nil {
            turn = try await reader.turns(of: found, before: .max, limit: 1).first
        } else if let key = id.flatMap({ TaskKey(tenant: call.tenant, id: $0) }) {
            turn = try await reader.turn(of: key, named: name, in: found.state)?.turn
        }
        guard let turn else { throw Problem(.notFound, "the conversation has no such turn") }
        return try await respond(to: call, with: retry(turn, of: found, call, under: idempotency), waiting: wait)
    }

    private func existingRetry(of turn: TurnRecord, in found: FoundConversation) async throws(Problem)
        -> TaskCommands.Accepted?
    {
        guard let number = found.record.turn(ofMessage: turn.retryKey).map({ UInt64($0) }) else { return nil }
        let turns = try await fileAccess.conversations.turns(of: found, from: number, before: number + 1, limit: 1)
        guard let key = turns.first?.task else { throw Problem(.notFound, "the retry of this turn was deleted") }
        return TaskCommands.Accepted(key: key, revision: found.state.revision, isReplayed: true)
    }

    private func spec(of turn: TurnRecord, in state: ClusterState) async throws(Problem) -> TaskSpec {
        if let task = turn.task.flatMap({ state.task($0) }) { return task.spec }
        guard let store = tasks.store, let identity = ClusterIdentity(state) else { throw notFound }
        let stored = try await Problem.reporting {
            try await store.evidence(on: [turn.taskID], tenant: turn.tenant, archiveOf: turn.taskID, of: identity)
        }
        guard let spec = stored.first?.archive?.spec else { throw notFound }
        return spec
    }

    /// The retry passes the checks of a new message, so its caller cannot use what only the first sender may.
    private static func body(repeating turn: TurnRecord, _ spec: TaskSpec, steering: Bool, in state: ClusterState)
        async throws(Problem) -> [UInt8]
    {
        let value = try await state.bytes(of: turn.message)
        let parameters = try await state.bytes(of: spec.parameters)
        let texts = [
            ("title", spec.title), ("description", spec.description_p), ("target", spec.target),
            ("secret", spec.secret), ("if_busy", steering ? "steer" : ""),
            ("callback_url", spec.automation.callbackURL), ("callback_secret", spec.automation.callbackSecret),
            ("concurrency_key", spec.concurrencyKey), ("on_budget", spec.asksForBudget ? "approval" : ""),
            ("on_deadline", spec.cancelsAtDeadline ? "cancel" : ""),
        ]
        let counts = [
            ("priority", spec.priority), ("max_attempts", spec.maxAttempts),
            ("concurrency_limit", spec.concurrencyLimit),
        ]
        let amounts = [
            ("deadline_seconds", Double(spec.deadlineMilliseconds) / 1e3),
            ("budget_usd", Double(spec.budgetMicroUsd) / 1e6),
        ]
        return JSONWriter.document { json in
            json.object { json in
                json.field("value", raw: value)
                json.field("public", turn.isPublic)
                if !turn.context.isEmpty { json.field("context", raw: [UInt8](turn.context)) }
                if !turn.files.isEmpty { json.field("files", strings: turn.files.map(\.id)) }
                if !parameters.isEmpty { json.field("parameters", raw: parameters) }
                if !spec.tags.isEmpty { json.field("tags", strings: spec.tags) }
                let members: [(String, JSONValue)] =
                    texts.filter { !$1.isEmpty }.map { ($0, .string($1)) }
                    + counts.filter { $1 > 0 }.map { ($0, .integer(Int64($1))) }
                    + amounts.filter { $1 > 0 }.map { ($0, .number($1)) }
                for (name, member) in members {
                    json.name(name)
                    json.raw(member.written())
                }
            }
        }
    }
}
