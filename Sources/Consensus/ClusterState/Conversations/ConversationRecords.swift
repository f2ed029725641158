import FoundationEssentials
import SwiftProtobuf

extension ConversationName {
    public var ownership: Ownership { Ownership(owner: user, team: team) }

    /// A short text that differs for each name.
    public var digest: String { Data(SHA256.hash(CanonicalEncoder.bytes(of: self)).bytes).base64EncodedString() }

    func isValid(_ limits: Limits) -> Bool {
        (1...limits.identifierBytes).contains(agent.utf8.count)
            && (1...ConversationLimits.keyBytes).contains(key.utf8.count) && user.isEmpty != team.isEmpty
            && user.utf8.count <= limits.principalBytes && team.utf8.count <= limits.identifierBytes
    }

    func indexKey(tenant: String) -> BytesKey { BytesKey([tenant.utf8, user.utf8, team.utf8, agent.utf8, key.utf8]) }
    func ownerKey(tenant: String) -> BytesKey { BytesKey([tenant.utf8, user.utf8, team.utf8]) }
}

extension ConversationRecord: PayloadBearing {
    public var historyLength: UInt64 { historyEnd - historyStart }
    public var openTurnCount: Int { queuedTurns.count + (runningTurn == 0 ? 0 : 1) }

    var payloadParts: [PayloadPart] { state.parts }
    var footprint: UInt64 { rowBytes + state.length + ConversationLimits.conversationOverheadBytes }

    /// The cluster time from which apply has work to do for it; 0 if it has none.
    var dueAt: UInt64 {
        // Starting a turn goes before removing rows.
        let first: UInt64 = 1
        let second: UInt64 = 2
        if hasErasure { return max(second, erasure.resumeAt) }
        if runningTurn == 0, !queuedTurns.isEmpty { return first }
        if historyErased < historyStart { return second }
        return runningTurn == 0 ? expiresAt : 0
    }
}

extension TurnRecord: PayloadBearing {
    public var task: TaskKey? { TaskKey(tenant: tenant, id: taskID) }

    /// Nil until its task has finished.
    public var status: TaskStatus? { UInt8(exactly: statusCode.rawValue).flatMap { TaskStatus(rawValue: $0) } }

    var payloadParts: [PayloadPart] { message.parts + checkpoints.flatMap { $0.value.parts } }
}

extension HistoryItemRecord: PayloadBearing {
    var payloadParts: [PayloadPart] { value.parts }
}

extension ConversationChange {
    /// The decoded bytes of the state and the items.
    public var length: UInt64 { items.reduce(state.length) { $0.addingSaturated($1.length) } }

    /// What it adds to a command.
    public var encodedByteCount: Int { CanonicalEncoder.bytes(of: self).count }
}
