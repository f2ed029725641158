import APICore
import APISupport
import ClusterState
import FoundationEssentials
import JSON
import Orchestration
import Storage
import SwiftProtobuf
import Workers

/// What a turn's job carries with protocol 3, so that the turn starts without another request.
struct TurnOpening {
    static let tailItems: UInt64 = 200
    static let tailBytes: UInt64 = 64 << 10

    /// The response of `POST /api/v1/work/conversation`.
    let start: [UInt8]
    var historyTail: [[UInt8]] = []
}

extension WorkRoutes {
    struct LeasedTurn {
        let conversation: ConversationRecord
        let turn: TurnRecord
        let state: ClusterState

        var found: FoundConversation { FoundConversation(conversation, in: state) }
    }

    var conversations: ConversationReader { ConversationReader(context, journal: journal) }

    /// `POST /api/v1/work/conversation`
    func readConversation(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        try fields.check()
        let step = try await readingLease(text, call)
        if let record = try await recordedStep(of: step.job) {
            return .json([UInt8](try await recording(of: record).start))
        }
        return try await start(of: leasedTurn(step))
    }

    /// It has only what the node has itself, because a claim must not wait for PostgreSQL.
    /// Nil if it is too large, or follows unfinished turns.
    func opening(ofTurn step: LeasedStep, within room: Int) async throws(Problem) -> TurnOpening? {
        let leased = try leasedTurn(step)
        let conversation = leased.conversation
        let bytes = leased.turn.message.length + UInt64(leased.turn.context.count) + conversation.state.length
        guard bytes <= room, conversation.uncommittedTurns(before: UInt64(leased.turn.number)).isEmpty else {
            return nil
        }
        var opening = TurnOpening(start: try await start(of: leased).body)
        var bytesLeft = min(TurnOpening.tailBytes, UInt64(room) - bytes)
        let length = conversation.historyLength
        for position in (length - min(length, TurnOpening.tailItems)..<length).reversed() {
            guard let number = conversation.itemNumbers(from: position).first, number >= conversation.firstResidentItem,
                let item = leased.state.historyItem(number, of: conversation), item.length <= bytesLeft
            else { break }
            bytesLeft -= item.length
            opening.historyTail.append(try await leased.state.bytes(of: item))
        }
        opening.historyTail.reverse()
        return opening
    }

    func start(of leased: LeasedTurn) async throws(Problem) -> Answer {
        let message = try await leased.state.bytes(of: leased.turn.message)
        let value = try await leased.state.bytes(of: leased.conversation.state)
        var unfinished: [[UInt8]] = []
        for turn in try await conversations.unfinishedTurns(of: leased.found, before: leased.turn.number) {
            unfinished.append(try await document(ofUnfinished: turn, in: leased.state))
        }
        return .json { json in
            json.field("key", leased.conversation.name.key)
            json.field("turn", leased.turn.number)
            json.field("sender", leased.turn.sender)
            json.field("message", raw: message)
            if !leased.turn.files.isEmpty { json.field("files", raw: leased.turn.files.json.written()) }
            if !leased.turn.context.isEmpty { json.field("context", raw: [UInt8](leased.turn.context)) }
            json.field("state", raw: value.isEmpty ? nil : value)
            json.field("history_length", leased.conversation.historyLength)
            if leased.state.machineVersion >= ClusterState.directoriesSince {
                json.name("directory")
                json.object { json in
                    json.field("key", leased.conversation.directoryKey)
                    json.field("packs", strings: leased.conversation.directory.packs)
                }
            }
            json.name("unfinished_turns")
            json.array(of: unfinished) { $0.raw($1) }
        }
    }

    /// `POST /api/v1/work/history`
    func readHistory(_ call: Call) async throws(Problem) -> Answer {
        var fields = try fields(of: call, known: ["lease", "start", "limit"])
        let text = fields.requiredText("lease", Self.leaseBytes)
        let start = fields.integer("start", Int64(HistoryPage.starts.lowerBound)...Int64(HistoryPage.starts.upperBound))
        let limit = fields.integer("limit", 1...Int64(HistoryPage.requestedItems.upperBound)).map { Int($0) }
        try fields.check()
        let step = try await readingLease(text, call)
        if let record = try await recordedStep(of: step.job) {
            return try await history(before: record, start: Int(start ?? 0), limit: limit).answer
        }
        let leased = try leasedTurn(step)
        return try await HistoryPage.read(leased.found, start: Int(start ?? 0), limit: limit, with: conversations)
            .answer
    }

    func leasedTurn(_ step: LeasedStep) throws(Problem) -> LeasedTurn {
        guard step.job.task.spec.isTurn else { throw .invalid("lease", "is not for a turn of a conversation") }
        let state = cluster.state
        // A later turn may have committed since the lease was checked.
        guard let (conversation, turn) = state.turn(of: step.key), !conversation.hasErasure,
            turn.number > conversation.lastCommittedTurn
        else { throw Problem(step.staleLease) }
        guard !state.awaitsLoad(conversation) else { throw Problem(Rejection.conversation(.notLoaded)) }
        return LeasedTurn(conversation: conversation, turn: turn, state: state)
    }

    private func document(ofUnfinished turn: TurnRecord, in state: ClusterState) async throws(Problem) -> [UInt8] {
        let message = try await state.bytes(of: turn.message)
        var stored: [(name: String, value: [UInt8])] = []
        for copy in turn.checkpoints { stored.append((copy.name, try await state.bytes(of: copy.value))) }
        return JSONWriter.document { json in
            json.object { json in
                json.field("task_id", turn.taskID)
                json.field("status", turn.status?.name)
                json.field("sender", turn.sender)
                json.field("message", raw: message)
                if !turn.files.isEmpty { json.field("files", raw: turn.files.json.written()) }
                json.name("checkpoints")
                json.array(of: stored) { json, checkpoint in
                    json.object { json in
                        json.field("name", checkpoint.name)
                        json.field("value", raw: checkpoint.value)
                    }
                }
                json.field("omitted_checkpoints", turn.omittedCheckpoints)
            }
        }
    }

    /// The field `conversation` of a completion, whose body was parsed without the field's content.
    func conversationChange(_ field: JSONNode?, _ call: Call) throws(Problem) -> ConversationChange? {
        guard let field else { return nil }
        guard case .object = field.value else {
            throw .invalid("conversation", "must be an object, not \(field.typeName)")
        }
        let text = Array(call.body[field.range])
        let body = try JSONNode.body(text, limits, opaque: ["state", "append"]).node
        var fields = try body.fields(["state", "append", "replace", "directory"], at: "conversation")
        var change = try ConversationChange(
            state: body["state"], items: body["append"], named: "conversation.append", in: text,
            remedy: "; \(LeasedStep.largeDataRemedy)")
        change.replacesHistory = fields.flag("replace") ?? false
        try fields.check(within: "conversation")
        if let packs = body["directory"] {
            try cluster.state.require(version: ClusterState.directoriesSince, for: "directory")
            change.directory = try DirectorySnapshot(packs: packs, at: "conversation.directory")
        }
        return change
    }
}

extension ConversationRecord {
    private static let directoryKeyDigits = 24

    /// Names its directory on a worker's disk. A later conversation of the same name gets another.
    fileprivate var directoryKey: String {
        "conversation-\(digest.description.prefix(Self.directoryKeyDigits))-\(String(incarnation, radix: 16))"
    }
}
