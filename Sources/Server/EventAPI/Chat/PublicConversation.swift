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
        return Turn(key: key, record: turn, state: found.state)
    }

    /// The newest first.
    /// - Parameter isIncluded: is called once for each public turn, in that order.
    func turns(
        before end: UInt64 = .max, limit: Int, where isIncluded: (Turn) -> Bool = { _ in true }
    ) async throws(Problem) -> [Turn] {
        guard let found = try await routes.reader.find(name, tenant: token.tenant, in: cluster.state) else { return [] }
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
                guard isIncluded(turn) else { continue }
                turns.append(turn)
                bytes += Int(record.message.length)
            }
            examined += page.count
            end = UInt64(oldest.number)
        }
        return Array(turns.prefix(limit))
    }

    /// The turns that have a reply in a chat, the newest first, each with the turns whose messages it has taken. A turn
    /// that has a retry is left out.
    func chatTurns(before end: UInt64, limit: Int) async throws(Problem) -> [(turn: Turn, taken: [Turn])] {
        var retried: Set<String> = []
        var taken: [String: [Turn]] = [:]
        let start = end + min(Self.lookaheadTurns, .max - end)
        let shown = try await turns(before: start, limit: limit) { turn in
            retried.insert(turn.record.retries)
            guard !retried.contains(turn.key.id) else { return false }
            guard !turn.record.takenBy.isEmpty else { return turn.record.number < end }
            taken[turn.record.takenBy, default: []].append(turn)
            return false
        }
        return shown.map { ($0, taken[$0.key.id, default: []].reversed()) }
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
    func startOfReply(to key: TaskKey) async throws(Problem) -> Reply {
        try await reply(to: key, limit: Self.preloadedBytes)
    }

    /// A reply that is cut at the limit counts as running.
    /// - Parameter id: the task that the IDs of its parts name, if that is another one.
    func reply(to key: TaskKey, named id: String? = nil, limit: Int = .max) async throws(Problem) -> Reply {
        try await Problem.offLoop {
            var reply = Reply(taskID: id ?? key.id, links: links)
            while true {
                let page = try await streams.page(of: key, from: reply.cursor)
                try await add(page, of: key, to: &reply)
                if !page.hasMore || reply.byteCount >= limit { return reply }
            }
        }
    }

    func add(_ page: StreamPage, of key: TaskKey, to reply: inout Reply) async throws(Problem) {
        reply.add(page)
        if let status = page.status {
            var outcome = try await outcome(of: key)
            // The task may have been resumed since the page was read.
            outcome.status = status
            guard let taker = outcome.taker else { return reply.finish(with: outcome) }
            // The client may have the start of the taker's reply, whose IDs must not be used again.
            reply = try await self.reply(to: turn(taker).key, named: reply.taskID)
            return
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
        for (turn, taken) in try await chatTurns(before: end, limit: limit) where bytes < Self.pageBytes {
            let reply: Reply
            do throws(Problem) {
                reply = try await self.reply(to: turn.key)
            } catch {
                // Its task may have been deleted meanwhile.
                guard error.code == .notFound else { throw error }
                continue
            }
            var messages: [Exchange.Message] = []
            for sent in [turn] + taken { messages.append(try await chatMessage(of: sent)) }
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
