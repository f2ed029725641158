import APICore
import APISupport
import ClusterState
import JSON
import Telemetry

/// A conversation as the API returns it.
struct ConversationResponse {
    let record: ConversationRecord
    let isLost: Bool
    let status: ConversationStatus
    /// The redacted JSON of the agent's state. A summary does not have it.
    let state: [UInt8]?

    init(_ conversation: FoundConversation, state: [UInt8]? = nil) {
        record = conversation.record
        isLost = conversation.isLost
        status = conversation.state.status(of: record)
        self.state = state
    }

    static let summary = ResponseShape<Self>([
        .string("agent") { $0.record.name.agent },
        .string("key") { $0.record.name.key },
        .stringOrNull("user") { $0.record.name.user },
        .stringOrNull("team") { $0.record.name.team },
        .stringOrNull("customer") { $0.record.customer },
        .string("status") { $0.status.rawValue }.documented(
            as: Schemas.word(ConversationStatus.allCases.map(\.rawValue))),
        .string("revision") { String($0.record.revision) }.described("Changes with each turn; a change must name it."),
        .integer("turns") { $0.record.lastTurn },
        .integer("queued_turns") { $0.record.openTurnCount }.described("The turns that are running or queued."),
        .integer("history_length") { $0.record.historyLength },
        .time("created_at") { WallTime(unsigned: $0.record.createdWall) },
        .time("updated_at") { WallTime(unsigned: $0.record.updatedWall) },
        .boolean("state_lost") { $0.isLost }.described("It may be outdated, so its turns fail until that is accepted."),
    ])

    static let shape = ResponseShape<Self>(summary.fields + [.json("state", Schemas.anything) { $0.state?[...] }])
}

/// A turn of a conversation as the API returns it.
struct TurnResponse {
    let turn: TurnRecord
    /// The redacted JSON of the message.
    let message: [UInt8]
    /// The redacted JSON of the references.
    let files: [UInt8]
    /// Redacted JSON; nil without a context.
    let context: [UInt8]?

    static let shape = ResponseShape<Self>([
        .integer("number") { $0.turn.number },
        .string("task_id") { $0.turn.taskID },
        .string("sender") { $0.turn.sender },
        .json("message", Schemas.anything) { $0.message[...] },
        .json("files", Schemas.files) { $0.files[...] },
        .json("context", Schemas.anything) { $0.context?[...] },
        .nullableString("status") { $0.turn.status?.name }.described("Null until the turn has finished."),
        .stringOrNull("taken_by") { $0.turn.takenBy }.described("The turn that has taken this steering message."),
        .stringOrNull("retries") { $0.turn.retries }.described("The turn that this one repeats."),
        .time("created_at") { WallTime(unsigned: $0.turn.createdWall) },
    ])
}
