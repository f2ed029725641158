import SwiftProtobuf

public enum ConversationStatus: String, Sendable, CaseIterable {
    case idle, running, failed
    case waitingApproval = "waiting_approval"
}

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

    /// The most recently active first. Without a search, it may walk over all conversations in the state.
    public func conversations(
        tenant: String, matching search: ConversationSearch? = nil, from start: ConversationPosition?, limit: Int,
        where includes: (ConversationRecord) -> Bool
    ) -> [ConversationRecord] {
        guard let start = start ?? indexes.conversations.activity.first else { return [] }
        if let search {
            let found = indexes.conversations.incarnations(matching: search, tenant: tenant).map(indexedConversation)
                .filter { !$0.hasErasure && !$0.isPlaceholder && ConversationPosition($0) >= start && includes($0) }
            return Array(found.sorted { ConversationPosition($0) < ConversationPosition($1) }.prefix(limit))
        }
        var found: [ConversationRecord] = []
        for place in indexes.conversations.activity.from(start) {
            guard found.count < limit else { break }
            guard let record = tables.conversations[NumberKey(place.incarnation)] else { continue }
            if !record.isPlaceholder, Bytes.equal(record.tenant, tenant), includes(record) { found.append(record) }
        }
        return found
    }

    public func status(of conversation: ConversationRecord) -> ConversationStatus {
        guard conversation.openTurnCount > 0 else { return conversation.endsWithFailure ? .failed : .idle }
        let running = turn(conversation.runningTurn, of: conversation)?.task.flatMap { tables.tasks[$0] }
        return running?.openApprovals.isEmpty == false ? .waitingApproval : .running
    }

    public func isTurn(_ task: TaskKey) -> Bool { indexes.conversations.turns.contains(task) }

    public func turn(of task: TaskKey) -> (conversation: ConversationRecord, turn: TurnRecord)? {
        guard let key = indexes.conversations.turns[task], let turn = tables.turns[key],
            let conversation = tables.conversations[NumberKey(key.incarnation)]
        else { return nil }
        return (conversation, turn)
    }

    /// The incarnation of the conversation of a turn, or of a turn's descendant.
    public func incarnation(ofTask task: TaskKey, _ spec: TaskSpec) -> UInt64? {
        if spec.isTurn { return indexes.conversations.turns[task]?.incarnation }
        return spec.lineage.hasConversation ? spec.lineage.conversation.incarnation : nil
    }

    /// Nil if the turn is not in the state.
    public func turn(_ number: UInt32, of conversation: ConversationRecord) -> TurnRecord? {
        tables.turns[ConversationRowKey(conversation.incarnation, number)]
    }

    /// Whether a turn's task is deleted or has expired, although its row may still exist.
    public func isRemoved(_ turn: TurnRecord) -> Bool {
        guard let task = turn.task else { return true }
        return isDeleted(task) || turn.endedWall != 0 && turn.endedWall < tasksExpiredWall
    }

    /// Nil if the item is not in the state.
    public func historyItem(_ number: UInt64, of conversation: ConversationRecord) -> Payload? {
        tables.historyItems[ConversationRowKey(conversation.incarnation, number)]?.value
    }
}
