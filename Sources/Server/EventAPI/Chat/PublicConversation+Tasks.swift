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

/// The routes of conversations and tasks, as a conversation token gets them.
extension PublicConversation {
    func createTurn() async throws(Problem) -> Answer {
        try requireOwnPath()
        let body = try JSONNode.object(
            call.body, fields: ["value", "files", "if_busy", "context"], limits, opaque: ["value", "context"])
        guard let value = body["value"] else { throw .invalid("value", "is required") }
        let policy = try BusyPolicy(body["if_busy"].map(JSONValue.init), field: "if_busy")
        guard case .array(let files) = body["files"]?.value ?? .array([]) else {
            throw .invalid("files", "must be an array of files")
        }
        let place = try placeForWait()
        defer { withExtendedLifetime(place) {} }
        let accepted = try await send(
            Array(call.body[value.range]), files: files.map { ($0["id"] ?? $0).stringValue ?? "" },
            context: body["context"].map { Array(call.body[$0.range]) }, ifBusy: policy,
            key: call.idempotencyKey(limits: limits))
        return try await respond(with: accepted)
    }

    /// The task of a new turn, after the wait that the request prefers.
    func respond(with accepted: TaskCommands.Accepted) async throws(Problem) -> Answer {
        let key = accepted.isReplayed ? try await turn(accepted.key.id).key : accepted.key
        try await wait(for: key)
        var answer = try await document(of: key, status: 201)
        answer.headers[.location] = "/api/v1/tasks/\(key.id)"
        if accepted.isReplayed { answer.headers[.idempotencyReplayed] = "true" }
        return answer
    }

    func listTurns() async throws(Problem) -> Answer {
        try requireOwnPath()
        let before = try call.number("before", in: 1...Int(UInt32.max)) ?? .max
        var shown: [(turn: TurnRecord, message: [UInt8])] = []
        var bytes = 0
        for turn in try await turns(before: UInt64(before), limit: call.limit(limits)) where bytes < Self.pageBytes {
            let message = try await Problem.offLoop { try await self.message(of: turn) }
            bytes += message.count
            shown.append((turn.record, message))
        }
        return .json { json in
            json.name("turns")
            json.array(of: shown) { json, element in
                json.object { json in
                    json.field("number", element.turn.number)
                    json.field("task_id", element.turn.taskID)
                    json.field("sender", element.turn.publicSender)
                    json.field("message", raw: element.message)
                    json.field("files", raw: routes.privacy.redacted(json: element.turn.files.json.written()))
                    let isTaken = element.turn.status == .completed && !element.turn.takenBy.isEmpty
                    json.field("taken_by", isTaken ? element.turn.takenBy : nil)
                    json.field("retries", element.turn.retries.isEmpty ? nil : element.turn.retries)
                    json.field("created_at", WallTime(unsigned: element.turn.createdWall).rfc3339)
                }
            }
        }
    }

    func readTask() async throws(Problem) -> Answer {
        let key = try await turn(call.parameters[0]).key
        let place = try placeForWait()
        defer { withExtendedLifetime(place) {} }
        try await wait(for: key)
        return try await document(of: key, status: 200)
    }

    func readStream() async throws(Problem) -> Answer {
        _ = try await turn(call.parameters[0])
        return try await routes.events.readStream(call, from: streams)
    }

    func cancelTask() async throws(Problem) -> Answer {
        let turn = try await turn(call.parameters[0])
        try await stop(turn.record)
        return try await document(of: turn.key, status: 202)
    }

    func decideStep(isApproved: Bool) async throws(Problem) -> Answer {
        let key = try await turn(call.parameters[0]).key
        var fields = try fields(of: call, known: ["request", "reason"])
        let request = fields.text("request", 1...limits.approvalRequestBytes)
        let reason = fields.text("reason", 0...limits.cancelReasonBytes) ?? ""
        try fields.check()
        var idempotency = try idempotency(call)
        idempotency?.principal = token.sender
        if idempotency.flatMap({ cluster.state.firstOutcome(of: $0, tenant: token.tenant) }) == nil {
            let approval = ChatID(task: key.id, detail: request ?? "")
            guard
                try await decide(.init(approval: approval, isApproved: isApproved, reason: reason), under: idempotency)
            else { throw Problem(.forbidden, "request must name one of the turn's open public approvals") }
        }
        return try await document(of: key, status: 202)
    }

    func requireOwnPath() throws(Problem) {
        let named = call.parameters + [call.query["team"] ?? name.team, call.query["user"] ?? name.user]
        guard named.map({ Array($0.utf8) }) == [name.agent, name.key, name.team, name.user].map({ Array($0.utf8) })
        else {
            throw Problem(.forbidden, "the token is for another conversation")
        }
    }

    /// A request that waits counts among the token's connections.
    func placeForWait() throws(Problem) -> SocketGate.Place? {
        guard let seconds = try call.wait(limits: limits), seconds > 0 else { return nil }
        return try routes.events.sockets.openStream(for: call.caller)
    }

    private func wait(for key: TaskKey) async throws(Problem) {
        guard let seconds = try call.wait(limits: limits), seconds > 0 else { return }
        let isValid: @Sendable () -> Bool = { context.access.current(call.caller) != nil }
        await routes.events.streamWaits.run(limit: limits.sockets, while: isValid) {
            _ = await cluster.waitForTask(key, milliseconds: seconds * 1_000) { task in
                task.map { $0.status.isTerminal || !$0.publicApprovals.isEmpty } ?? true
            }
        }
        try await authorize()
    }

    /// What a token gets in place of a task.
    private func document(of key: TaskKey, status: Int) async throws(Problem) -> Answer {
        let outcome = try await outcome(of: key)
        let approvals = try await approvals(of: key, in: cluster.state)
        return .json(status: status) { json in
            json.field("task_id", key.id)
            json.field("status", outcome.status.name)
            if let taker = outcome.taker { json.field("taken_by", taker) }
            if outcome.isRejected { json.field("is_rejected", true) }
            json.name("result")
            if let data = outcome.result { json.object { $0.field("data", raw: data) } } else { json.null() }
            json.name("approvals")
            json.array(of: approvals) { json, open in
                json.value([
                    "request": .string(open.request), "subject": .string(open.subject), "details": open.details,
                ])
            }
        }
    }
}

extension TurnRecord {
    /// The public does not learn the names of users.
    var publicSender: String { isFromToken ? "token" : "application" }
}
