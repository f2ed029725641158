import FoundationEssentials
import Raft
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
    public var historyLength: UInt64 { historyRanges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) } }
    public var openTurnCount: Int { queuedTurns.count + (runningTurn == 0 ? 0 : 1) }

    public var digest: ConversationDigest { ConversationDigest(name, tenant: tenant) }

    /// The numbers of the history's items.
    private var historyRanges: [Range<UInt64>] {
        zip([historyStart] + gaps.items.map(\.end), gaps.items.map(\.start) + [historyEnd]).map { $0..<$1 }
    }

    /// The numbers of the items from a position in the history up to the next gap or the end.
    public func itemNumbers(from position: UInt64) -> Range<UInt64> {
        var skipped = position
        for range in historyRanges {
            let length = range.upperBound - range.lowerBound
            if skipped < length { return (range.lowerBound + skipped)..<range.upperBound }
            skipped -= length
        }
        return historyEnd..<historyEnd
    }

    /// Whether the bounds of the history and its gaps are in order, and far from an overflow.
    var hasValidHistory: Bool {
        let bounds: [UInt64] = [historyStart] + gaps.items.flatMap { [$0.start, $0.end] } + [historyEnd, 1 << 62]
        return gaps.items.count <= ConversationLimits.historyGaps && zip(bounds, bounds.dropFirst()).allSatisfy(<=)
    }

    mutating func clearHistory() {
        historyStart = historyEnd
        if hasGaps { gaps.items = [] }
    }

    /// The numbers of the turns that are given to this one if they did not commit.
    public func uncommittedTurns(before number: UInt64) -> Range<UInt64> {
        let oldest = number.subtractingSaturated(UInt64(ConversationLimits.unfinishedTurns))
        return min(number, max(oldest, UInt64(lastCommittedTurn) + 1))..<number
    }

    /// The number of the turn that a recent message with this key has started.
    public func turn(ofMessage key: UInt64) -> UInt32? { recentMessages.first { $0.key == key }?.turn }

    /// Gives a turn the next number.
    mutating func number(_ turn: inout TurnRecord) {
        lastTurn += 1
        turn.number = lastTurn
        guard turn.messageKey != 0 else { return }
        var message = RecentMessage()
        message.key = turn.messageKey
        message.turn = turn.number
        recentMessages = recentMessages.suffix(ConversationLimits.recentMessages - 1) + [message]
    }

    /// It has no state and history of its own until it is loaded.
    public var isPlaceholder: Bool { hasLoad && load.code != .restored }
    /// A provisional incarnation is no revision of an entry. Its placeholder has not changed since it was created.
    var createdRevision: UInt64 { Revision(rawValue: incarnation).generation == 0 ? changedRevision : incarnation }
    public var turnsEnd: UInt64 { UInt64(lastTurn) + 1 }
    var openTurns: [UInt32] { runningTurn == 0 ? queuedTurns : [runningTurn] + queuedTurns }
    var payloadParts: [PayloadPart] { state.parts }
    var footprint: UInt64 { rowBytes + state.length + ConversationLimits.conversationOverheadBytes }

    /// The cluster time from which apply has work to do for it; 0 if it has none.
    var dueAt: UInt64 {
        // Starting a turn goes before removing rows.
        let first: UInt64 = 1
        let second: UInt64 = 2
        if hasErasure { return max(second, erasure.resumeAt) }
        if hasLoad { return load.code == .discarding ? second : 0 }
        if hasTurnToStart { return first }
        if firstResidentItem < historyStart { return second }
        return [pinnedUntil, runningTurn == 0 ? expiresAt : 0].filter { $0 != 0 }.min() ?? 0
    }

    var hasTurnToStart: Bool { !hasErasure && !hasLoad && runningTurn == 0 && !queuedTurns.isEmpty }

    /// The cluster time at which the grace period of its next trim or its eviction began; 0 if there is none.
    var releasableSince: UInt64 {
        guard !hasErasure, !hasLoad, !hasTentative, pinnedUntil == 0 else { return 0 }
        if progress.hasTrim { return progress.trim.storedAt }
        return openTurnCount == 0 && progress.queuedRevision == 0 ? progress.storedAt : 0
    }
}

extension TurnRecord: PayloadBearing {
    public var task: TaskKey? { TaskKey(tenant: tenant, id: taskID) }

    /// Nil until its task has finished.
    public var status: TaskStatus? { UInt8(exactly: statusCode.rawValue).flatMap { TaskStatus(rawValue: $0) } }

    var payloadParts: [PayloadPart] { message.parts + checkpoints.flatMap { $0.value.parts } + folded.payloadParts }
}

extension HistoryItemRecord: PayloadBearing {
    var payloadParts: [PayloadPart] { value.parts }
}

extension ConversationChange {
    /// The decoded bytes of the state and the items.
    public var length: UInt64 { items.reduce(state.length) { $0.addingSaturated($1.length) } }

    var isValid: Bool {
        let limit = ConversationLimits.changeBytes
        return length <= limit && items.count <= ConversationLimits.itemsPerChange && directory.isValid
            && state.problem(limit: ConversationLimits.stateBytes) == nil
            && items.allSatisfy { !$0.isEmpty && $0.problem(limit: limit) == nil }
    }

    /// What it adds to a command.
    public var encodedByteCount: Int { CanonicalEncoder.bytes(of: self).count }
}
