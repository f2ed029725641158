import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Telemetry

/// The routes of the chat protocols. Each takes its connection first, so that a refused request has changed nothing.
extension PublicConversation {
    func sendWithAISDK() async throws(Problem) -> Answer {
        let request = try await ChatRequest(aiSDK: call, limits)
        let place = try routes.events.sockets.openStream(for: call.caller)
        try await decide(request.decisions)
        let reply = try await startOfReply(for: request)
        return stream(reply, with: AISDKEncoder(continuesMessage: !request.later.isEmpty), place).markedForAISDK()
    }

    /// It also sends a reply that has finished, because the client may have only its start.
    func resumeWithAISDK() async throws(Problem) -> Answer {
        let place = try routes.events.sockets.openStream(for: call.caller)
        guard let newest = try await chatTurns(before: chatEnd, limit: 1).first else { return Answer(status: 204) }
        let reply = try await startOfReply(of: newest.turn)
        return stream(reply, with: AISDKEncoder(continuesMessage: false), place).markedForAISDK()
    }

    func runWithAGUI() async throws(Problem) -> Answer {
        let request = try await ChatRequest(agUI: call, limits)
        guard let thread = request.body["threadId"]?.stringValue else { throw .invalid("threadId", "must be a string") }
        guard let run = request.body["runId"]?.stringValue else { throw .invalid("runId", "must be a string") }
        var encoder = AGUIEncoder(
            threadID: thread, runID: run, hasProtocolVersion: request.body["protocolVersion"]?.stringValue != nil,
            earlier: request.earlier.map { restoringAttachments(in: $0, of: request) },
            needsSnapshot: !request.later.isEmpty, laterIDs: request.later.compactMap { $0["id"]?.stringValue })
        let place = try routes.events.sockets.openStream(for: call.caller)
        try await decide(request.decisions)
        guard request.earlier.isEmpty else {
            return stream(try await startOfReply(for: request), with: encoder, place)
        }
        // A run without a user message is that of a page that has just loaded.
        if request.asksForRetry, let newest = try await chatTurns(before: chatEnd, limit: 1).first {
            _ = try await retryReply(of: newest.turn)
        }
        var exchanges = try await exchanges(before: chatEnd, limit: ChatRoutes.defaultTurns)
        guard let last = exchanges.popLast() else {
            var empty = Reply(taskID: "", links: links)
            empty.finish(with: TurnOutcome(status: .completed))
            return stream(empty, with: encoder, place)
        }
        encoder.earlier = exchanges.flatMap(AGUIEncoder.messages) + last.messages.map(AGUIEncoder.userMessage)
        encoder.needsSnapshot = true
        return stream(last.reply, with: encoder, place)
    }

    func listMessages<Encoder: ChatEncoder>(with _: Encoder.Type) async throws(Problem) -> Answer {
        let limit = try call.number("turns", in: ChatRoutes.requestedTurns) ?? ChatRoutes.defaultTurns
        let place = try routes.events.sockets.openStream(for: call.caller)
        defer { withExtendedLifetime(place) {} }
        var end = chatEnd
        if let before = call.query["before"] {
            end = UInt64(try await replyingTurn(for: turn(ChatID(before)?.task ?? "")).record.number)
        }
        return try await Problem.offLoop { [end] in
            let messages = try await exchanges(before: end, limit: limit).flatMap(Encoder.messages)
            return .json(JSONValue(members: ["messages": .array(messages)]).written())
        }
    }

    func stopAll() async throws(Problem) -> Answer {
        // The newest first, so that no queued turn starts.
        let open = cluster.state.openPublicTurns(of: token).reversed().filter(\.isFromToken)
        // A steering message is retried with its turn only if that turn's stop cancels it. It needs a stop of its own
        // if the turn has ended meanwhile.
        let isSteering = { (turn: TurnRecord) in turn.offeredTo == open.last?.taskID }
        for turn in open.filter({ !isSteering($0) }) + open.filter(isSteering) { try await stop(turn) }
        return Answer(status: 204)
    }

    private func startOfReply(for request: ChatRequest) async throws(Problem) -> Reply {
        let named = try await turn(for: request)
        let replying = try await replyingTurn(for: named)
        // A client that has the start of the reply before its steering message must not get those IDs again.
        let isCopy = replying.key != named.key && request.hasEarlierReply(of: replying.key.id)
        var reply = try await startOfReply(of: replying, named: isCopy ? named.key.id : nil)
        reply.needsReload = request.steersUnknownReply
        return reply
    }

    /// A client follows only its last reply, so it misses the end of an earlier turn and all of a later one.
    /// - Parameter wasQueued: an earlier public turn was unfinished when the response began.
    private func needsReload(after reply: Reply, wasQueued: Bool) async -> Bool {
        guard reply.hasFinished else { return false }
        if reply.needsReload || wasQueued { return true }
        // The reply is complete, so a failed read must not end it as an error.
        guard let newest = try? await chatTurns(before: chatEnd, limit: 1).first else { return false }
        return newest.turn.key.id != reply.taskID
    }

    /// Leaves out the application's turns at the end of the queue, because a client follows only the last reply.
    private var chatEnd: UInt64 {
        let state = cluster.state
        // The numbers of its turns change when it is loaded.
        guard state.conversation(named: name, tenant: token.tenant)?.hasLoad == false else { return .max }
        let queued = state.openPublicTurns(of: token).dropFirst()
        return queued.reversed().prefix { !$0.isFromToken }.last.map { UInt64($0.number) } ?? .max
    }

    private func stream<Encoder: ChatEncoder>(_ first: Reply, with encoder: Encoder, _ place: SocketGate.Place)
        -> Answer
    {
        routes.responses.with(Encoder.name).increment()
        let memory = ReaderMemory(for: call, in: context)
        let wasQueued = cluster.state.openPublicTurns(of: token).dropFirst().contains { $0.taskID == first.taskID }
        var answer = Answer.stream(type: "text/event-stream") { write in
            defer { withExtendedLifetime(place) {} }
            var progress = ReplyProgress()
            var lastWrite = ContinuousClock.now
            let start = Self.bytes(of: encoder.start(first))
            // The start can have earlier messages, which the encoder keeps too.
            func fits(_ reply: Reply) -> Bool { memory.grow(to: 2 * start.count + reply.memoryBytes) }
            let interrupted = Reply(taskID: first.taskID, links: links)
            guard fits(first) else {
                return try await write(Self.bytes(of: encoder.end(interrupted)) + Encoder.trailer)
            }
            try await write(start)
            let last = try await follow(first) { reply in
                guard fits(reply) else { return false }
                var pending: [UInt8] = []
                for change in progress.advance(to: reply).flatMap(\.pieces) {
                    pending += Self.bytes(of: encoder.events(for: change, in: reply))
                    guard pending.count >= ReaderMemory.pieceBytes else { continue }
                    try await write(pending)
                    pending = []
                }
                guard !pending.isEmpty || .now - lastWrite >= EventRoutes.streamHeartbeat else { return true }
                lastWrite = .now
                try await write(pending.isEmpty ? ServerSentEvent.heartbeat : pending)
                return true
            }
            var ending = last ?? interrupted
            ending.needsReload = await needsReload(after: ending, wasQueued: wasQueued)
            try await write(Self.bytes(of: encoder.end(ending)) + Encoder.trailer)
        }
        answer.isForListener = true
        return answer
    }

    /// Returns a reply that is still running if this node or the token cannot go on, and nil if `send` has returned false.
    private func follow(_ first: Reply, send: (Reply) async throws -> Bool) async throws -> Reply? {
        guard try await send(first) else { return nil }
        guard first.status == .running, let key = TaskKey(tenant: token.tenant, id: first.taskID) else { return first }
        let deadline = ContinuousClock.now + .seconds(limits.streamSeconds - 2 * limits.streamHeartbeatSeconds)
        var reply = first
        var isSent = true
        do {
            try await streams.follow(key, from: first.cursor, as: call.caller, at: call.origin.address) { page in
                guard ContinuousClock.now < deadline, context.access.current(call.caller) != nil else { return false }
                try await rejectApprovals(before: key)
                try await add(page, of: key, to: &reply)
                isSent = try await send(reply)
                return isSent && reply.status == .running
            }
        } catch is Problem {
            // The client reconnects, and gets the problem as a response.
        }
        return isSent ? reply : nil
    }

    private static func bytes(of events: [JSONValue]) -> [UInt8] {
        events.flatMap { ServerSentEvent.event(id: nil, data: $0.written()) }
    }
}

extension Answer {
    fileprivate func markedForAISDK() -> Answer {
        var answer = self
        if let name = HTTPField.Name(ChatRoutes.aiSDKHeader) { answer.headers[name] = "v1" }
        return answer
    }
}
