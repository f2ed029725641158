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
            let conflict = Problem(Rejection.idempotencyConflict)
            return try await respond(with: routes.commands.firstOutcome(under: idempotency, call, despite: conflict))
        }
        let failed: Turn? = if let named { try await turn(named) } else { try await turns(limit: 1).first }
        guard let failed else { throw Problem(.notFound, "the conversation has no public turn") }
        return try await respond(with: retry(failed, under: idempotency))
    }

    /// The turn whose reply a chat request gets: that of its message, or the newest retry of it.
    func turn(for request: ChatRequest) async throws(Problem) -> TaskKey {
        if let task = request.repliedTask, !request.asksForRetry { return try await turn(task).key }
        let first: TaskKey
        if let task = request.repliedTask {
            first = try await turn(task).key
        } else {
            let (key, isNew) = try await turn(ofNewestMessageIn: request)
            guard !isNew else { return key }
            first = key
        }
        var newest = try await turn(first.id)
        var earlierTries: [String] = []
        while newest.record.canBeRetried, let next = try await turn(ofMessage: newest.record.retryKey) {
            earlierTries.append(newest.key.id)
            newest = try await turn(next.id)
        }
        // A request that names a reply which has a retry already is a repeated one.
        let isRepeated = request.replacedTask.map(earlierTries.contains) ?? false
        guard request.asksForRetry, !isRepeated, newest.record.canBeRetried else { return newest.key }
        return try await retry(newest).key
    }

    private func retry(
        _ failed: Turn, under idempotency: IdempotencyKey? = nil
    ) async throws(Problem) -> TaskCommands.Accepted {
        guard failed.record.isFromToken else {
            throw Problem(.forbidden, "the turn was not sent with a conversation token")
        }
        try await authorize([.createTasks])
        guard let found = try await routes.reader.find(name, tenant: token.tenant, in: cluster.state) else {
            throw notFound
        }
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
