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
    func turns(before end: UInt64 = .max, limit: Int) async throws(Problem) -> [Turn] {
        guard let found = try await routes.reader.find(name, tenant: token.tenant, in: cluster.state) else { return [] }
        var records: [TurnRecord] = []
        var end = end
        var examined = 0
        var bytes = 0
        while records.count < limit, examined < Self.examinedTurns, bytes < Self.pageBytes {
            let count = min(max(limit, examined), Self.examinedTurns - examined)
            let page = try await routes.reader.turns(of: found, before: end, limit: count)
            guard let oldest = page.last else { break }
            records += page.filter(\.isPublic)
            bytes = records.reduce(0) { $0 + Int($1.message.length) }
            examined += page.count
            end = UInt64(oldest.number)
        }
        return records.prefix(limit).compactMap { record in
            record.task.map { Turn(key: $0, record: record, state: found.state) }
        }
    }

    func message(of turn: Turn) async throws(Problem) -> [UInt8] {
        routes.privacy.redacted(json: try await turn.state.bytes(of: turn.record.message))
    }

    /// A message that is not a string appears as its JSON.
    func text(of turn: Turn) async throws(Problem) -> String {
        let json = try await message(of: turn)
        return JSONValue.read(json)?.stringValue ?? String(decoding: json, as: UTF8.self)
    }

    /// The status, and the JSON that the agent of a completed turn has returned.
    func outcome(of key: TaskKey) async throws(Problem) -> (status: TaskStatus, result: [UInt8]?) {
        let state = cluster.state
        let task = try await routes.events.tasks.document(key, state, isStrong: true)
        guard task.status == .completed, let step = task.plan.first?.id else { return (task.status, nil) }
        return (.completed, try await task.data(ofStep: step, files: routes.files, in: state))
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
    func reply(to key: TaskKey, limit: Int = .max) async throws(Problem) -> Reply {
        try await Problem.offLoop {
            var reply = Reply(taskID: key.id, links: links)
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
            return reply.finish(as: status, result: try await outcome(of: key).result)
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
        for turn in try await turns(before: end, limit: limit) where bytes < Self.pageBytes {
            let reply: Reply
            do throws(Problem) {
                reply = try await self.reply(to: turn.key)
            } catch {
                // Its task may have been deleted meanwhile.
                guard error.code == .notFound else { throw error }
                continue
            }
            let exchange = Exchange(
                text: try await text(of: turn), files: turn.record.files.map(links.link),
                sender: turn.record.publicSender, reply: reply)
            bytes += exchange.text.utf8.count + exchange.reply.byteCount
            exchanges.append(exchange)
        }
        return exchanges.reversed()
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
