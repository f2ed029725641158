import SwiftProtobuf

extension ClusterState {
    public var conversationCount: Int { indexes.conversations.names.count }
    public var queuedTurnCount: Int { indexes.conversations.queuedTurns }
    public var conversationBytes: UInt64 { indexes.conversations.bytes }
    public var conversationLimitBytes: UInt64 { settings.admissionLimitBytes / ConversationLimits.admissionDivisor }

    public func conversation(named name: ConversationName, tenant: String) -> ConversationRecord? {
        guard name.isValid(limits), tenant.utf8.count <= TaskKey.maximumTenantBytes,
            let incarnation = indexes.conversations.names[name.indexKey(tenant: tenant)]
        else { return nil }
        return tables.conversations[NumberKey(incarnation)]
    }

    /// The most recently active first. It may walk over all conversations.
    public func conversations(
        tenant: String, from start: ConversationPosition?, limit: Int, where includes: (ConversationName) -> Bool
    ) -> [ConversationRecord] {
        guard let start = start ?? indexes.conversations.activity.first else { return [] }
        var found: [ConversationRecord] = []
        for place in indexes.conversations.activity.from(start) {
            guard found.count < limit else { break }
            guard let record = tables.conversations[NumberKey(place.incarnation)] else { continue }
            if Bytes.equal(record.tenant, tenant), includes(record.name) { found.append(record) }
        }
        return found
    }

    public func isTurn(_ task: TaskKey) -> Bool { indexes.conversations.turns.contains(task) }

    public func turn(of task: TaskKey) -> (conversation: ConversationRecord, turn: TurnRecord)? {
        guard let key = indexes.conversations.turns[task], let turn = tables.turns[key],
            let conversation = tables.conversations[NumberKey(key.incarnation)]
        else { return nil }
        return (conversation, turn)
    }

    func turn(_ number: UInt32, of conversation: ConversationRecord) -> TurnRecord? {
        tables.turns[ConversationRowKey(conversation.incarnation, number)]
    }

    /// The newest first, without those whose tasks are deleted or have expired.
    public func turns(of conversation: ConversationRecord, before end: UInt64, limit: Int) -> [TurnRecord] {
        let incarnation = conversation.incarnation
        guard let oldest = tables.turns.rows.first(from: ConversationRowKey(incarnation, UInt64.min))?.key,
            oldest.incarnation == incarnation
        else { return [] }
        var found: [TurnRecord] = []
        var number = min(end, UInt64(conversation.lastTurn) + 1)
        while number > oldest.number, found.count < limit {
            number -= 1
            if let turn = tables.turns[ConversationRowKey(incarnation, number)], !hasExpired(turn) {
                found.append(turn)
            }
        }
        return found
    }

    /// The last turns between the last committed one and this one, the oldest first.
    public func unfinishedTurns(of conversation: ConversationRecord, before number: UInt32) -> [TurnRecord] {
        let window = UInt32(ConversationLimits.unfinishedTurns)
        return ((number - min(number, window))..<number).compactMap { earlier -> TurnRecord? in
            guard earlier > conversation.lastCommittedTurn, let found = turn(earlier, of: conversation) else {
                return nil
            }
            return found.status == nil || hasExpired(found) ? nil : found
        }
    }

    private func hasExpired(_ turn: TurnRecord) -> Bool { turn.endedWall != 0 && turn.endedWall < tasksExpiredWall }

    /// - Parameter position: counted from the start of the current history.
    public func historyItem(at position: UInt64, of conversation: ConversationRecord) -> Payload? {
        guard position < conversation.historyLength else { return nil }
        let key = ConversationRowKey(conversation.incarnation, conversation.historyStart + position)
        return tables.historyItems[key]?.value
    }
}
