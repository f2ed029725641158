import SwiftProtobuf

/// Writes the rows of conversations, and keeps their indexes, payloads and byte counts in step.
extension ClusterState {
    mutating func putConversation(_ record: ConversationRecord) {
        let key = NumberKey(record.incarnation)
        let old = tables.conversations[key]
        indexes.conversations.conversationChanged(from: old, to: record)
        indexes.payloadsChanged(from: old?.payloadParts ?? [], to: record.payloadParts)
        tables.conversations.put(record, at: key, &entry.changes)
    }

    mutating func removeConversation(_ incarnation: UInt64) {
        guard let old = tables.conversations.remove(NumberKey(incarnation), &entry.changes)?.record else { return }
        indexes.conversations.conversationChanged(from: old, to: nil)
        indexes.payloadsChanged(from: old.payloadParts, to: [])
    }

    func markActive(_ conversation: inout ConversationRecord) {
        conversation.revision = currentRevision.rawValue
        conversation.updatedWall = entry.wallTime
        markChanged(&conversation)
    }

    /// Queues it for PostgreSQL. One that may still be replaced keeps the revision by which it is compared.
    func markChanged(_ conversation: inout ConversationRecord) {
        guard !awaitsLoad(conversation), !conversation.hasTentative else { return }
        conversation.changedRevision = currentRevision.rawValue
        if conversation.progress.queuedRevision == 0 { conversation.progress.queuedRevision = currentRevision.rawValue }
    }

    func indexedConversation(_ incarnation: UInt64) -> ConversationRecord {
        guard let conversation = tables.conversations[NumberKey(incarnation)] else {
            preconditionFailure("the index names conversations")
        }
        return conversation
    }

    /// The turns in the state, the oldest first.
    func residentTurns(of conversation: ConversationRecord, from number: UInt64 = 0) -> some Sequence<TurnRecord> {
        let start = ConversationRowKey(conversation.incarnation, number)
        return tables.turns.rows.from(start).lazy.prefix { $0.key.incarnation == start.incarnation }
            .map { $0.value.record }
    }

    func firstTurn(of conversation: ConversationRecord, from number: UInt64 = 0) -> TurnRecord? {
        residentTurns(of: conversation, from: number).first { _ in true }
    }

    mutating func putTurn(_ turn: TurnRecord, of conversation: inout ConversationRecord) {
        var turn = turn
        turn.changedRevision = currentRevision.rawValue
        conversation.progress.turnsEnd = min(conversation.progress.turnsEnd, UInt64(turn.number))
        markChanged(&conversation)
        putUnchangedTurn(turn, of: &conversation)
    }

    mutating func putUnchangedTurn(_ turn: TurnRecord, of conversation: inout ConversationRecord) {
        let key = ConversationRowKey(conversation.incarnation, turn.number)
        let old = tables.turns.rows[key]
        tables.turns.put(turn, at: key, &entry.changes)
        indexes.conversations.turnChanged(key, from: old?.record, to: turn)
        rowChanged(from: old, to: tables.turns.rows[key], of: &conversation)
    }

    /// Removes the message and the checkpoints of a finished turn whose task is deleted or has expired.
    mutating func removeTurn(of task: TaskKey) {
        guard let key = indexes.conversations.turns[task],
            var conversation = tables.conversations[NumberKey(key.incarnation)]
        else { return }
        removeTurn(UInt32(key.number), of: &conversation)
        putConversation(conversation)
    }

    mutating func removeTurn(_ number: UInt32, of conversation: inout ConversationRecord) {
        let key = ConversationRowKey(conversation.incarnation, number)
        let old = tables.turns.remove(key, &entry.changes)
        indexes.conversations.turnChanged(key, from: old?.record, to: nil)
        rowChanged(from: old, to: nil, of: &conversation)
    }

    mutating func appendHistoryItem(_ value: Payload, to conversation: inout ConversationRecord) {
        let key = ConversationRowKey(conversation.incarnation, conversation.historyEnd)
        var item = HistoryItemRecord()
        item.value = keep(value)
        tables.historyItems.put(item, at: key, &entry.changes)
        rowChanged(from: nil, to: tables.historyItems.rows[key], of: &conversation)
        conversation.historyEnd += 1
    }

    mutating func removeOldestHistoryItem(of conversation: inout ConversationRecord) {
        let key = ConversationRowKey(conversation.incarnation, conversation.firstResidentItem)
        let old = tables.historyItems.remove(key, &entry.changes)
        rowChanged(from: old, to: nil, of: &conversation)
        conversation.firstResidentItem += 1
    }

    private mutating func rowChanged<Held: TableRow>(
        from old: Held?, to new: Held?, of conversation: inout ConversationRecord
    ) where Held.Record: PayloadBearing {
        indexes.payloadsChanged(from: old?.record.payloadParts ?? [], to: new?.record.payloadParts ?? [])
        if let new { conversation.rowBytes += new.footprint + ConversationLimits.rowOverheadBytes }
        guard let old else { return }
        let removed = old.footprint + ConversationLimits.rowOverheadBytes
        conversation.rowBytes = indexes.conversations.subtract(removed, from: conversation.rowBytes)
    }

    /// Whether the rows of a snapshot fit together as apply expects.
    var areConversationsConsistent: Bool {
        let shared = indexes.conversations.hasSharedIncarnation ? sharedIncarnations : []
        var turnCount = shared.reduce(0) { $0 + turnRows(of: $1).count }
        var itemCount = 0
        for (key, row) in tables.conversations.rows where !shared.contains(key.value) {
            let conversation = row.record
            let start = ConversationRowKey(key.value, UInt64.min)
            var bytes: UInt64 = 0
            var open: [UInt32] = []
            for (place, held) in tables.turns.rows.from(start) {
                guard place.incarnation == key.value else { break }
                turnCount += 1
                bytes += held.footprint + ConversationLimits.rowOverheadBytes
                let turn = held.record
                guard let task = turn.task, turn.number <= conversation.lastTurn else { return false }
                guard let record = tables.tasks[task], !record.status.isTerminal else { continue }
                guard record.awaitsTurn == (turn.number != conversation.runningTurn) else { return false }
                open.append(turn.number)
            }
            var next = conversation.firstResidentItem
            for (place, held) in tables.historyItems.rows.from(start) {
                guard place.incarnation == key.value else { break }
                guard place.number == next, next < conversation.historyEnd else { return false }
                next += 1
                itemCount += 1
                bytes += held.footprint + ConversationLimits.rowOverheadBytes
            }
            guard supportsConversations, bytes == conversation.rowBytes, open == conversation.openTurns,
                next == conversation.historyEnd, conversation.hasValidHistory
            else { return false }
        }
        return turnCount == tables.turns.count && turnCount == indexes.conversations.turns.count
            && itemCount == tables.historyItems.count
    }
}
