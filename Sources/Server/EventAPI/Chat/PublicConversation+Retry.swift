import APICore
import APISupport
import Access
import ClusterState
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry

/// A conversation token retries the failed and stopped turns that tokens have sent.
extension PublicConversation {
    func retryTurn() async throws(Problem) -> Answer {
        try requireOwnPath()
        var named: String?
        if !call.body.isEmpty {
            var fields = try fields(of: call, known: ["task_id"])
            named = fields.text("task_id", 1...Limits.version1.identifierBytes)
            try fields.check()
        }
        let place = try placeForWait()
        defer { withExtendedLifetime(place) {} }
        var idempotency = try idempotency(call)
        // Apart from the owner's keys, whose turns may be private.
        idempotency?.route = "POST public retry \(name.digest)"
        if let idempotency, cluster.state.knows(idempotency, tenant: token.tenant) {
            return try await respond(with: routes.submission.repeatedRetry(under: idempotency, in: name, call))
        }
        let failed: Turn? = if let named { try await turn(named) } else { try await turns(limit: 1).first }
        guard let failed else { throw Problem(.notFound, "the conversation has no public turn") }
        return try await respond(with: retry(failed, under: idempotency))
    }

    /// The turn that a chat request is about: that of its reply or its message, or the newest retry of it.
    func turn(for request: ChatRequest) async throws(Problem) -> Turn {
        let first: Turn
        if let task = request.repliedTask {
            first = try await turn(task)
            if !request.asksForRetry {
                // A client updates only its last reply, so it puts a steering message before that reply.
                if request.busyPolicy == .steer, !request.earlier.isEmpty {
                    _ = try await turn(ofNewestMessageIn: request)
                }
                return first
            }
        } else {
            let (key, isNew) = try await turn(ofNewestMessageIn: request)
            first = try await turn(justSent: key)
            guard !isNew else { return first }
        }
        let (earlier, newest) = try await tries(from: first)
        // A request that names a reply which has a retry already is a repeated one.
        let isRepeated = request.replacedTask.map(earlier.contains) ?? false
        return request.asksForRetry && !isRepeated ? try await retryReply(of: newest) : newest
    }

    /// Returns the new turn, or the same one if it is running or completed.
    func retryReply(of turn: Turn) async throws(Problem) -> Turn {
        guard turn.record.canBeRetried else { return turn }
        return try await self.turn(justSent: retry(turn).key)
    }

    /// The newest retry of a turn, and the IDs of the tries before it.
    func tries(from first: Turn) async throws(Problem) -> (earlier: [String], newest: Turn) {
        var newest = first
        var earlier: [String] = []
        while newest.record.canBeRetried, let next = try await turn(ofMessage: newest.record.retryKey) {
            earlier.append(newest.key.id)
            newest = try await turn(next.id)
        }
        return (earlier, newest)
    }

    /// This node may not have applied the turn yet.
    private func turn(justSent key: TaskKey) async throws(Problem) -> Turn {
        if cluster.state.task(key) == nil { _ = try await routes.newest() }
        return try await turn(key.id)
    }

    private func retry(
        _ failed: Turn, under idempotency: IdempotencyKey? = nil
    ) async throws(Problem) -> TaskCommands.Accepted {
        guard failed.record.isFromToken else {
            throw Problem(.forbidden, "the turn was not sent with a conversation token")
        }
        try await authorize([.createTasks])
        guard let found = try await conversation() else { throw notFound }
        if found.record.turn(ofMessage: failed.record.retryKey) == nil { try requireAllowance() }
        do throws(Problem) {
            let accepted = try await routes.submission.retry(failed.record, of: found, call, under: idempotency)
            if !accepted.isReplayed { routes.messages.increment() }
            return accepted
        } catch {
            // The reason may name a checkpoint or a private turn.
            guard error.code != .wrongState else {
                throw Problem(.wrongState, "this turn cannot be retried; send the message again")
            }
            throw Self.withoutCreator(error)
        }
    }
}

extension TurnRecord {
    fileprivate var canBeRetried: Bool { status == .failed || status == .cancelled }
}
