import APICore
import APISupport
import Access
import ClusterState
import JSON
import Orchestration
import Storage
import SwiftProtobuf

/// One request of a conversation token. All that the token reads of its conversation passes through this type.
struct PublicConversation: RequestHandler {
    struct Turn: Sendable {
        let key: TaskKey
        let record: TurnRecord
        /// Has the message's payload.
        let state: ClusterState
    }

    /// One request looks no further for public turns.
    private static let examinedTurns = 1_000
    /// So many turns after a page are searched for its turns' retries and taken messages.
    private static let lookaheadTurns: UInt64 = 32
    /// The IDs of a retry's parts name an earlier try, up to so many back.
    private static let examinedTries = 64
    /// A page ends with the turn that reaches this.
    static let pageBytes = 4 << 20
    /// Within this much of a reply, a client that connects late never sees what the agent has taken back.
    private static let preloadedBytes = 128 << 10

    let routes: ChatRoutes
    let call: Call
    let token: ConversationTokenRecord
    /// A revision at which the token was valid. A deletion of the conversation follows it.
    let revision: UInt64

    var context: APIContext { routes.context }
    var name: ConversationName { token.spec.name }

    /// The read is linearizable, so that a page finds on any node what it has sent through another.
    init(_ call: Call, _ routes: ChatRoutes) async throws(Problem) {
        let state = try await routes.newest()
        guard let id = call.caller.conversationToken, let token = state.conversationToken(id) else {
            throw Problem(AccessRefusal.expired)
        }
        revision = state.revision.rawValue
        self.routes = routes
        self.call = call
        self.token = token
        try await authorize()
    }

    /// A token can do no more than its creator can at this moment.
    func authorize(_ permissions: [Permission] = [.readTasks, .executeTasks]) async throws(Problem) {
        guard let creator = context.access.current(call.caller) else { throw Problem(AccessRefusal.expired) }
        let requests = permissions.map { ObjectAuthorizer.Request($0, of: name.ownership, in: call.policyContext) }
        guard permissions.allSatisfy(creator.may),
            try await context.objects.decisions(on: requests, for: creator).allSatisfy({ $0 == .allowed })
        else { throw Problem(.forbidden, "the creator of the conversation token is not allowed to do this") }
        if let resident = cluster.state.conversation(named: name, tenant: token.tenant) {
            try requireCustomer(of: resident)
        }
    }

    /// A conversation can get another label after the token was created.
    private func requireCustomer(of conversation: ConversationRecord) throws(Problem) {
        let labels = [token.spec.customer, conversation.customer]
        guard labels.contains("") || labels[0].utf8.elementsEqual(labels[1].utf8) else {
            throw Problem(Rejection.conversation(.otherCustomer))
        }
    }

    /// Also finds one that is only in PostgreSQL, whose label `authorize` has not seen.
    func conversation() async throws(Problem) -> FoundConversation? {
        let found = try await routes.reader.find(name, tenant: token.tenant, in: cluster.state)
        if let found { try requireCustomer(of: found.record) }
        return found
    }

    var streams: StreamReader {
        var reader = routes.events.streams
        reader.authorizeToken = { () async throws(Problem) in try await authorize() }
        return reader
    }

    // MARK: Turns

    /// A task that is not a public turn of this conversation is reported like one that does not exist.
    func turn(_ taskID: String) async throws(Problem) -> Turn {
        guard let key = TaskKey(tenant: token.tenant, id: taskID),
            let (found, turn) = try await routes.reader.turn(of: key, named: name, in: cluster.state), turn.isPublic
        else { throw notFound }
        try requireCustomer(of: found.record)
        return Turn(key: key, record: turn, state: found.state)
    }

    /// Nil if its task is deleted.
    private func existingTurn(_ taskID: String) async throws(Problem) -> Turn? {
        do throws(Problem) {
            return try await turn(taskID)
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    /// The turn whose reply a chat shows for a message: the one that the message steers, or else its own.
    func replyingTurn(for message: Turn) async throws(Problem) -> Turn {
        guard let id = try await steeredTask(of: message.record) else { return message }
        return try await existingTurn(id) ?? message
    }

    /// The turn that a message is offered to, has completed with, or was stopped with.
    private func steeredTask(of message: TurnRecord) async throws(Problem) -> String? {
        if message.status == .completed { return message.takenBy.isEmpty ? nil : message.takenBy }
        guard !message.offeredTo.isEmpty, message.status != .failed,
            let steered = try await existingTurn(message.offeredTo)?.record
        else { return nil }
        // A message keeps `offeredTo` if that turn completes without it.
        let isStoppedWithIt = message.status == .cancelled && steered.status == .cancelled
        return steered.status == nil || isStoppedWithIt ? steered.taskID : nil
    }

    /// The newest first.
    /// - Parameter isIncluded: is called once for each public turn, in that order.
    func turns(
        before end: UInt64 = .max, limit: Int, where isIncluded: (Turn) async throws(Problem) -> Bool = { _ in true }
    ) async throws(Problem) -> [Turn] {
        guard let found = try await conversation() else { return [] }
        var turns: [Turn] = []
        var end = end
        var examined = 0
        var bytes = 0
        while turns.count < limit, examined < Self.examinedTurns, bytes < Self.pageBytes {
            let count = min(max(limit, examined), Self.examinedTurns - examined)
            let page = try await routes.reader.turns(of: found, before: end, limit: count)
            guard let oldest = page.last else { break }
            for record in page where record.isPublic {
                guard let key = record.task else { continue }
                let turn = Turn(key: key, record: record, state: found.state)
                guard try await isIncluded(turn) else { continue }
                turns.append(turn)
                bytes += Int(record.message.length)
            }
            examined += page.count
            end = UInt64(oldest.number)
        }
        return Array(turns.prefix(limit))
    }

    /// The turns that have a reply in a chat, the newest first, each with the turns whose messages steer it. A turn that
    /// has a retry is left out.
    func chatTurns(before end: UInt64, limit: Int) async throws(Problem) -> [(turn: Turn, steering: [Turn])] {
        var retried: Set<String> = []
        var steering: [String: [Turn]] = [:]
        let start = end + min(Self.lookaheadTurns, .max - end)
        let shown = try await turns(before: start, limit: limit) { turn throws(Problem) in
            retried.insert(turn.record.retries)
            guard !retried.contains(turn.key.id) else { return false }
            guard let steered = try await steeredTask(of: turn.record) else { return turn.record.number < end }
            steering[steered, default: []].append(turn)
            return false
        }
        return shown.map { ($0, steering[$0.key.id, default: []].reversed()) }
    }

    func message(of turn: Turn) async throws(Problem) -> [UInt8] {
        routes.privacy.redacted(json: try await turn.state.bytes(of: turn.record.message))
    }

    /// A message that is not a string appears as its JSON.
    func text(of turn: Turn) async throws(Problem) -> String {
        let json = try await message(of: turn)
        return JSONValue.read(json)?.stringValue ?? String(decoding: json, as: UTF8.self)
    }

    func outcome(of key: TaskKey) async throws(Problem) -> TurnOutcome {
        let state = cluster.state
        let task = try await routes.events.tasks.document(key, state, isStrong: true)
        var outcome = TurnOutcome(status: task.status)
        outcome.isRejected = task.failure?.reason == FailureReason.rejected.name
        guard task.status == .completed else { return outcome }
        outcome.taker = task.execution.takenBy
        if outcome.taker == nil, let step = task.plan.first?.id {
            outcome.result = try await task.data(ofStep: step, files: routes.files, in: state)
        }
        return outcome
    }

    func approvals(of key: TaskKey, in state: ClusterState) async throws(Problem) -> [PublicApproval] {
        var approvals: [PublicApproval] = []
        for request in state.task(key)?.publicApprovals ?? [] {
            let json = try await state.bytes(of: state.details(of: request, in: key) ?? Payload())
            let details = JSONValue.read(routes.privacy.redacted(json: json)) ?? [:]
            approvals.append(PublicApproval(request: request.requestID, subject: request.subject, details: details))
        }
        return approvals
    }

    // MARK: Replies

    /// The start of a reply that is about to be streamed. The rest is read as its client takes it.
    func startOfReply(of turn: Turn, named id: String? = nil) async throws(Problem) -> Reply {
        try await reply(of: turn, named: id, limit: Self.preloadedBytes)
    }

    /// A reply that is cut at the limit counts as running.
    /// - Parameter id: the task that the IDs of its parts name, if that is another one.
    func reply(of turn: Turn, named id: String? = nil, limit: Int = .max) async throws(Problem) -> Reply {
        let key = turn.key
        let firstTry = try await firstTry(of: turn)
        return try await Problem.offLoop {
            var reply = Reply(taskID: key.id, name: id, firstTry: firstTry, links: links)
            while true {
                let page = try await streams.page(of: key, from: reply.cursor)
                try await add(page, of: key, to: &reply)
                if !page.hasMore || reply.byteCount >= limit { return reply }
            }
        }
    }

    private func firstTry(of turn: Turn) async throws(Problem) -> String {
        var first = turn
        for _ in 0..<Self.examinedTries {
            guard !first.record.retries.isEmpty, let earlier = try await existingTurn(first.record.retries) else {
                break
            }
            first = earlier
        }
        return first.key.id
    }

    func add(_ page: StreamPage, of key: TaskKey, to reply: inout Reply) async throws(Problem) {
        reply.add(page)
        if let status = page.status {
            var outcome = try await outcome(of: key)
            // The task may have been resumed since the page was read.
            outcome.status = status
            return reply.finish(with: outcome)
        }
        let state = cluster.state
        guard !page.hasMore, let task = state.task(key), state.streamEnd(of: key) <= reply.cursor.offset,
            !reply.hasRunningTools || task.record.jobs.isEmpty
        else { return }
        let open = try await approvals(of: key, in: state)
        if !open.isEmpty { reply.pause(for: open) }
    }

    /// The oldest first.
    func exchanges(before end: UInt64 = .max, limit: Int) async throws(Problem) -> [Exchange] {
        var exchanges: [Exchange] = []
        var bytes = 0
        for (turn, steering) in try await chatTurns(before: end, limit: limit) where bytes < Self.pageBytes {
            let reply: Reply
            do throws(Problem) {
                reply = try await self.reply(of: turn)
            } catch {
                // Its task may have been deleted meanwhile.
                guard error.code == .notFound else { throw error }
                continue
            }
            var messages: [Exchange.Message] = []
            for sent in [turn] + steering { messages.append(try await chatMessage(of: sent)) }
            bytes += messages.reduce(reply.byteCount) { $0 + $1.text.utf8.count }
            exchanges.append(Exchange(messages: messages, reply: reply))
        }
        return exchanges.reversed()
    }

    private func chatMessage(of turn: Turn) async throws(Problem) -> Exchange.Message {
        Exchange.Message(
            id: ChatID(task: turn.key.id, detail: ChatID.message).text, text: try await text(of: turn),
            files: turn.record.files.map(links.link), sender: turn.record.publicSender)
    }
}

extension TaskView {
    /// A decision names its request by ID, so a request that shares its ID with a private one is private too.
    var publicApprovals: [ApprovalRecord] {
        guard !status.isTerminal, status != .cancelling else { return [] }
        let open = record.openApprovals
        let hidden = Set(open.filter { !$0.isPublic }.map(\.requestID))
        return open.filter { !hidden.contains($0.requestID) }
    }
}
