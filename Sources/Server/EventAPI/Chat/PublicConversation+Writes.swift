import APICore
import APISupport
import Access
import ClusterState
import Digests
import FoundationEssentials
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry
import TextEncoding

/// All that a conversation token can change: it sends, stops and decides.
extension PublicConversation {
    /// - Parameter key: makes it safe to repeat, also with another token of the conversation.
    /// - Parameter files: the IDs of files that tokens have uploaded.
    func send(
        _ value: [UInt8], files: [String], context: [UInt8]?, ifBusy: BusyPolicy, key: String? = nil,
        messageKey: UInt64 = 0
    ) async throws(Problem) -> TaskCommands.Accepted {
        try await authorize([.createTasks])
        guard ifBusy != .steer || token.spec.maySteer else {
            throw Problem(.forbidden, "this token cannot steer a turn; create it with steer")
        }
        let limit = token.spec.limits.messageBytes
        guard value.count <= limit else {
            routes.refusals.with("size").increment()
            throw Problem(.tooLarge, "the message has \(value.count) bytes of JSON; this token's limit is \(limit)")
        }
        var message = call
        message.body = JSONWriter.document { json in
            json.object { json in
                json.field("value", raw: value)
                if !files.isEmpty { json.field("files", strings: files) }
                if let context { json.field("context", raw: context) }
                if ifBusy != .queue { json.field("if_busy", ifBusy.rawValue) }
            }
        }
        var idempotency = key.map { IdempotencyKey($0, of: message) }
        // Apart from the owner's keys, whose turns may be private.
        idempotency?.route = "POST public conversation \(name.digest)"
        if idempotency.map({ cluster.state.knows($0, tenant: token.tenant) }) != true { try requireAllowance() }
        do throws(Problem) {
            let accepted = try await routes.submission.submit(
                message, under: idempotency, to: name, messageKey: messageKey)
            if !accepted.isReplayed { routes.messages.increment() }
            return accepted
        } catch {
            if !error.fields.isEmpty, error.fields.allSatisfy({ ["context", "files", "value"].contains($0.field) }) {
                throw error
            }
            throw Self.withoutCreator(error)
        }
    }

    /// Drops the details of problems that name the token's creator, its team or its key.
    static func withoutCreator(_ problem: Problem) -> Problem {
        [.forbidden, .invalid, .overloaded].contains(problem.code) ? Problem(problem.code) : problem
    }

    /// Apply decides. This keeps a message that it would reject out of the log.
    func requireAllowance() throws(Problem) {
        let state = cluster.state
        guard let limit = state.refusal(ofMessageFrom: token, at: moment(in: state).cluster) else { return }
        routes.refusals.with(limit == .tokenSpent ? "spent" : limit == .tokenTooFast ? "rate" : "queue").increment()
        var problem = Problem(Rejection.conversation(limit))
        if limit == .tokenTooFast { problem.retryAfterSeconds = 60 / UInt64(token.spec.limits.messagesPerMinute) + 1 }
        throw problem
    }

    /// Does nothing if the turn has finished.
    func stop(_ turn: TurnRecord) async throws(Problem) {
        guard turn.isFromToken else { throw Problem(.forbidden, "the turn was not sent with a conversation token") }
        try await authorize([.cancelTasks])
        guard let status = turn.task.flatMap({ cluster.state.task($0)?.status }), !status.isTerminal,
            status != .cancelling
        else { return }
        var command = CancelTask()
        command.taskID = turn.taskID
        command.requestedBy = token.sender
        command.reason = "stopped with a conversation token"
        switch try await routes.commands.propose(.cancelTask(command), call) {
        case .accepted, .rejected(.wrongState), .rejected(.evicted): return
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    /// - Returns: false unless a public turn of the conversation has this public request open.
    func decide(_ decision: ChatRequest.Decision, under idempotency: IdempotencyKey? = nil) async throws(Problem)
        -> Bool
    {
        let state = cluster.state
        guard let key = TaskKey(tenant: token.tenant, id: decision.approval.task), let task = state.task(key),
            let request = task.publicApprovals.first(where: { $0.requestID == decision.approval.detail }),
            state.openPublicTurns(of: token).contains(where: { $0.task == key })
        else { return false }
        var command = StepDecided()
        command.taskID = key.id
        command.stepID = task.spec.steps[Int(request.step)].id
        command.request = request.requestID
        command.isApproved = decision.isApproved
        command.decidedBy = token.sender
        command.reason = decision.reason.cut(toBytes: limits.cancelReasonBytes)
        if let idempotency { command.idempotency = idempotency }
        switch try await routes.commands.propose(.stepDecided(command), call) {
        case .accepted: return true
        case .rejected(.stale), .rejected(.wrongState), .rejected(.evicted): return false
        case .rejected(let rejection): throw refusal(rejection)
        }
    }

    func decide(_ decisions: [ChatRequest.Decision]) async throws(Problem) {
        // A request that is no longer open was repeated or is late, and the reply shows what has become of it.
        for decision in decisions { _ = try await decide(decision) }
    }

    /// The turn of a chat request's newest user message, which is sent unless it has been before.
    func turn(ofNewestMessageIn request: ChatRequest) async throws(Problem) -> (key: TaskKey, isNew: Bool) {
        let message = try request.newestMessage()
        if let id = ChatID(message.id), id.detail == ChatID.message {
            let known = try await turn(id.task)
            if try await text(of: known) == message.text { return (known.key, false) }
        }
        // A client keeps the ID of a message that its user edits.
        let files = try message.attachments.map { attachment throws(Problem) in
            try attachment.reference(among: request.contents, of: destination).id
        }
        let identity = JSONValue.array(([message.id, message.text] + files).map(JSONValue.string))
        let key = Digest.sha256(identity.written()).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        if let earlier = try await turn(ofMessage: key) { return (earlier, false) }
        do throws(Problem) {
            if !files.isEmpty { try requireAllowance() }
            for attachment in message.attachments { try await store(attachment, from: request) }
            // Pages have always sent a context, and must keep working during an upgrade.
            let context = cluster.state.machineVersion >= ClusterState.chatsSince ? request.context : nil
            let accepted = try await send(
                JSONValue.string(message.text).written(), files: files, context: context?.written(),
                ifBusy: request.busyPolicy, messageKey: key)
            return (accepted.key, true)
        } catch {
            // Another request may have sent it meanwhile.
            guard let earlier = try await turn(ofMessage: key) else { throw error }
            return (earlier, false)
        }
    }

    /// Also nil if PostgreSQL is needed and down. The load of the conversation then cancels a repeated message.
    func turn(ofMessage key: UInt64) async throws(Problem) -> TaskKey? {
        let state = cluster.state
        var found = state.conversation(named: name, tenant: token.tenant).map { FoundConversation($0, in: state) }
        if found == nil { found = try? await routes.reader.find(name, tenant: token.tenant, in: state) }
        guard let found, let number = found.record.turn(ofMessage: key).map({ UInt64($0) }) else { return nil }
        let turns = try await routes.reader.turns(of: found, from: number, before: number + 1, limit: 1)
        guard let task = turns.first?.task else { throw notFound }
        return task
    }

    /// A chat client can decide only the requests of its last reply, so an earlier one would block this turn for ever.
    func rejectApprovals(before key: TaskKey) async throws(Problem) {
        let state = cluster.state
        guard state.task(key)?.record.awaitsTurn == true, state.turn(of: key)?.turn.isFromToken == true,
            let running = state.openPublicTurns(of: token).first?.task
        else { return }
        for request in state.task(running)?.publicApprovals ?? [] {
            let approval = ChatID(task: running.id, detail: request.requestID)
            _ = try await decide(.init(approval: approval, isApproved: false, reason: "the user sent another message"))
        }
    }
}
