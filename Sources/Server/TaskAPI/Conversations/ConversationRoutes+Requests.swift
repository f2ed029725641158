import APICore
import APISupport
import Access
import ClusterState
import FoundationEssentials
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry

extension ConversationRoutes {
    /// A page of turns ends with the message that reaches this.
    private static let turnPageBytes = 4 << 20
    private static let reading: [Permission] = [.executeTasks, .readTasks]
    private static let missing = Problem(Rejection.conversation(.unknown))

    func send(_ call: Call) async throws(Problem) -> Answer {
        let name = try await authorizedName(call, for: Self.reading)
        let answer = try await submission.submitTurn(call, to: name)
        if answer.headers[.idempotencyReplayed] == nil { messages.increment() }
        return answer
    }

    func upload(_ call: Call) async throws(Problem) -> Answer {
        let name = try await authorizedName(call, for: Self.reading)
        _ = try await submission.conversationAgent(name.agent, call)
        let owner = FileOwner.conversation(name, revision: try await newest().revision.rawValue)
        let files = submission.fileAccess
        guard try await files.mayRead(owner, call) else {
            throw Problem(.forbidden, "the permissions task:execute and task:read are required")
        }
        var destination = FileDestination(owner, tenant: call.tenant, user: call.caller.name)
        destination.customer = try await customerOfFile(call, in: name)
        // The erasure of another customer must not delete a file of this conversation.
        _ = try await submission.customer(destination.customer?.label, of: name, call)
        return try await files.receive(call, at: destination)
    }

    func readConversation(_ call: Call) async throws(Problem) -> Answer {
        let conversation = try await findReadable(call)
        let value = try await conversation.state.bytes(of: conversation.record.state)
        let response = ConversationResponse(conversation, state: value.isEmpty ? nil : privacy.redacted(json: value))
        return .json { ConversationResponse.shape.writeFields(of: response, to: &$0) }
    }

    func readHistory(_ call: Call) async throws(Problem) -> Answer {
        let starts = HistoryPage.starts
        guard let start = Int(call.query["start"] ?? "0"), starts.contains(start) else {
            throw .badRequest("start", "must be a whole number from \(starts.lowerBound) to \(starts.upperBound)")
        }
        let limit = try call.number("limit", in: HistoryPage.requestedItems)
        let conversation = try await findReadable(call)
        return try await Problem.offLoop {
            var page = try await HistoryPage.read(conversation, start: start, limit: limit, with: reader)
            page.items = page.items.map { privacy.redacted(json: $0) }
            return page.answer
        }
    }

    func listTurns(_ call: Call) async throws(Problem) -> Answer {
        let limit = try call.limit(limits)
        let before = try call.number("before", in: Self.turnNumbers) ?? .max
        let conversation = try await findReadable(call)
        return try await Problem.offLoop {
            let turns = try await reader.turns(of: conversation, before: UInt64(before), limit: limit)
            return try await page(of: turns, in: conversation.state)
        }
    }

    private func page(of turns: [TurnRecord], in state: ClusterState) async throws(Problem) -> Answer {
        var shown: [TurnResponse] = []
        var bytes = 0
        for turn in turns where bytes < Self.turnPageBytes {
            let message = try await state.bytes(of: turn.message)
            let files = privacy.redacted(json: turn.files.json.written())
            let context = turn.context.isEmpty ? nil : privacy.redacted(json: [UInt8](turn.context))
            shown.append(
                TurnResponse(turn: turn, message: privacy.redacted(json: message), files: files, context: context))
            bytes += message.count + turn.context.count
        }
        return .json { json in
            json.name("turns")
            json.array(of: shown) { TurnResponse.shape.write($1, to: &$0) }
        }
    }

    func delete(_ call: Call) async throws(Problem) -> Answer {
        var command = ConversationDeleted()
        command.name = try await authorizedName(call, for: [.deleteTasks])
        command.requestedBy = call.caller.name
        // A conversation can have tokens before its first message.
        try await endTokens(of: command.name, call)
        let state = try await newest()
        guard try await reader.exists(command.name, tenant: call.tenant, in: state) else {
            // It can also have files.
            if let store = try? submission.fileAccess.store() {
                let label = ConversationDigest(command.name, tenant: call.tenant).description
                try await Problem.offLoop {
                    try await store.discardFiles(ofOwner: label, before: state.revision.rawValue + 1)
                }
            }
            throw Self.missing
        }
        // This fails while PostgreSQL is down, when nothing could stop the descendants of these turns.
        var erasure = TasksErased()
        erasure.requestedBy = call.caller.name
        erasure.taskIds = try await reader.evictedTurnTasks(of: command.name, tenant: call.tenant, in: cluster.state)
        try await createDigestKey()
        _ = try await commit(.conversationDeleted(command), for: call)
        if !erasure.taskIds.isEmpty {
            // The leader erases them too, a moment after the response.
            _ = try? await cluster.propose(.tasksErased(erasure), tenant: call.tenant, act: nil)
        }
        return nothing()
    }

    func acceptLoss(_ call: Call) async throws(Problem) -> Answer {
        let name = try await authorizedName(call, for: Self.reading)
        guard try await reader.exists(name, tenant: call.tenant, in: newest()) else { throw Self.missing }
        try await createDigestKey()
        return try await commit(.conversationLossAccepted(reader.acceptance(of: name, tenant: call.tenant)), for: call)
    }

    func acceptAllLosses(_ call: Call) async throws(Problem) -> Answer {
        try await newest().require(version: ClusterState.conversationsSince, for: "a conversation")
        return try await commit(.conversationLossAccepted(ConversationLossAccepted()), for: call)
    }

    func applyIdlePeriod(_ call: Call) async throws(Problem) -> Answer {
        var command = ConversationRequested()
        command.name = try await authorizedName(call, for: [.deleteTasks])
        command.appliesIdlePeriod = true
        try await newest().require(version: ClusterState.verdictsSince, for: "applying idle_seconds")
        guard try await reader.exists(command.name, tenant: call.tenant, in: cluster.state) else { throw Self.missing }
        guard try await outcome(of: .conversationRequested(command), for: call) == .done(count: 0) else {
            return nothing()
        }
        // The first command has requested its load, which ends a conversation whose earlier period has passed.
        guard try await reader.find(command.name, tenant: call.tenant, in: cluster.state) != nil else {
            return nothing()
        }
        guard try await outcome(of: .conversationRequested(command), for: call) == .done(count: 1) else {
            throw Problem(Rejection.conversation(.notLoaded))
        }
        return nothing()
    }

    private func commit(_ body: Command.OneOf_Body, for call: Call) async throws(Problem) -> Answer {
        _ = try await outcome(of: body, for: call)
        return nothing()
    }

    func outcome(of body: Command.OneOf_Body, for call: Call) async throws(Problem) -> Outcome {
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(body, for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
        return outcome
    }

    func list(_ call: Call) async throws(Problem) -> Answer {
        let limit = try call.limit(limits)
        let start = call.query["cursor"].flatMap { ConversationPosition(cursor: $0) }
        guard start != nil || call.query["cursor"] == nil else {
            throw .badRequest("cursor", "is not a cursor returned by this API")
        }
        let caller = call.caller
        var filter = try requestedFilter(call)
        filter.owners = caller.reachesAllTasks ? caller.scope : TeamScope(user: caller.name, teams: [])
        // No conversation has an empty owner.
        if !caller.may(.readTasks) { filter.owners = TeamScope(user: "", teams: []) }
        let state = try await requestedState(call)
        let page = try await Problem.offLoop { [filter] in
            try await reader.list(filter, from: start, limit: limit, in: state)
        }
        var shown = page.conversations
        for permission in Self.reading {
            let requests = shown.map {
                ObjectAuthorizer.Request(permission, of: $0.record.name.ownership, in: call.policyContext)
            }
            let decisions = try await context.objects.decisions(on: requests, for: caller)
            shown = zip(shown, decisions).compactMap { $1 == .allowed ? $0 : nil }
        }
        let next: String? = page.next?.cursor
        var answer = Answer.json { json in
            json.name("conversations")
            json.array(of: shown) { ConversationResponse.summary.write(ConversationResponse($1), to: &$0) }
            json.field("unreadable", page.unreadable)
            json.field("next_cursor", next)
        }
        answer.link(next: next, of: call)
        return answer
    }

    private func requestedFilter(_ call: Call) throws(Problem) -> ConversationFilter {
        var filter = ConversationFilter(tenant: call.tenant)
        if let agent = call.query["agent"], !agent.isEmpty { filter.agent = agent }
        if call.query["team"] != nil || call.query["user"] != nil {
            filter.owner = try call.conversationOwner().ownership
        }
        filter.key = try call.query["key"].map(Self.checked)
        filter.customer = try call.customerLabel()
        if let status = call.query["status"] {
            filter.status = Self.listedStatuses.first { $0.rawValue == status }
            guard filter.status != nil else { throw .badRequest("status", "must be failed or waiting_approval") }
        }
        if filter.customer != nil || filter.status == .failed {
            try cluster.state.require(version: ClusterState.chatsSince, for: "a list by customer or by failure")
        }
        return filter
    }

    /// The redacted message. Nil if the task is no turn, or if the caller may not read its conversation.
    func message(of task: StoredTask, in state: ClusterState, _ call: Call) async throws(Problem) -> [UInt8]? {
        let agents = task.plan.compactMap { state.agent(tenant: call.tenant, id: $0.agent) }
        guard call.caller.may(.executeTasks), agents.contains(where: \.record.spec.isConversation),
            let (found, turn) = try await reader.turn(of: task.key, in: state)
        else { return nil }
        do throws(Problem) {
            try await submission.requireAccess(to: found.record.name, for: Self.reading, call)
        } catch {
            guard error.code == .forbidden || error.code == .notFound else { throw error }
            return nil
        }
        return privacy.redacted(json: try await found.state.bytes(of: turn.message))
    }

    // MARK: Access

    func findReadable(_ call: Call) async throws(Problem) -> FoundConversation {
        let name = try await authorizedName(call, for: Self.reading)
        guard let found = try await reader.find(name, tenant: call.tenant, in: requestedState(call)) else {
            throw Self.missing
        }
        guard call.caller.may(.readTasks) else {
            throw Problem(.forbidden, "permission \(Permission.readTasks.rawValue) is required")
        }
        return found
    }

    /// Linearizable by default, so that a client sees the state of a turn whose result another node has returned.
    private func requestedState(_ call: Call) async throws(Problem) -> ClusterState {
        call.query["consistency"] == nil ? try await newest() : try await state(for: call)
    }

    /// The decision depends only on the owner, so it does not reveal whether the conversation exists.
    private func authorizedName(_ call: Call, for permissions: [Permission]) async throws(Problem) -> ConversationName {
        let key = try Self.checked(key: call.parameters[1])
        var name = try call.conversationOwner()
        name.agent = call.parameters[0]
        name.key = key
        try await submission.requireAccess(to: name, for: permissions, call)
        return name
    }

    private static func checked(key: String) throws(Problem) -> String {
        guard (1...ConversationLimits.keyBytes).contains(key.utf8.count), !key.utf8.contains(0) else {
            throw .badRequest("key", "must be 1 to \(ConversationLimits.keyBytes) bytes long, without U+0000")
        }
        return key
    }
}

extension Call {
    /// A name with only the owner that the query selects: a team, a user, or the caller.
    func conversationOwner() throws(Problem) -> ConversationName {
        var name = ConversationName()
        if let team = query["team"] {
            guard query["user"] == nil else { throw .badRequest("team", "use either team or user, not both") }
            guard TeamName.isValid(team) else { throw .badRequest("team", "must be \(TeamName.expectation)") }
            name.team = team
        } else {
            name.user = query["user"] ?? caller.name
            guard (1...Limits.version1.principalBytes).contains(name.user.utf8.count) else {
                throw .badRequest("user", "must be the name of a user")
            }
        }
        return name
    }
}
