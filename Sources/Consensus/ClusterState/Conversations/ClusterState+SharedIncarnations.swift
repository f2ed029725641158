import Raft
import SwiftProtobuf

/// At version 13, two reports in one batch give their placeholders the same incarnation, so the second overwrites the
/// record and the turns of the first (`design/conversations.md`). Release e6bd86d traps when a byte count underflows
/// because of that, in the same entry or in a later one. Up to that entry, this build must compute the same state.
extension ClusterState {
    /// How many of these commands the next entry may carry. Before version 14, it has at most one report.
    public func batchLength(of commands: some Collection<BatchedCommand>) -> Int {
        guard !hasIndependentBatchCommands else { return commands.count }
        return commands.enumerated().filter(\.element.isReport).dropFirst().first?.offset ?? commands.count
    }

    /// Whether release e6bd86d may trap in the entry of this command.
    func mayUnderflow(in command: Command) -> Bool {
        if indexes.conversations.hasSharedIncarnation { return true }
        guard case .commandsBatched(let batch) = command.body else { return false }
        return batchLength(of: batch.commands) < batch.commands.count
    }

    /// The incarnations that have turns which no record accounts for.
    var sharedIncarnations: [UInt64] {
        var found: [UInt64] = []
        var next = tables.turns.rows.first?.key.incarnation
        while let incarnation = next {
            if hasUnaccountedTurns(incarnation) { found.append(incarnation) }
            next = tables.turns.rows.first(from: ConversationRowKey(incarnation, UInt64.max))?.key.incarnation
            if next == incarnation { break }
        }
        return found
    }

    private func hasUnaccountedTurns(_ incarnation: UInt64) -> Bool {
        guard let conversation = tables.conversations[NumberKey(incarnation)] else { return true }
        guard conversation.isPlaceholder else { return false }
        let bytes = turnRows(of: incarnation).reduce(0) { $0 + $1.footprint + ConversationLimits.rowOverheadBytes }
        return bytes > conversation.rowBytes
    }

    func turnRows(of incarnation: UInt64) -> [PackedRow<TurnRecord>] {
        tables.turns.rows.from(ConversationRowKey(incarnation, UInt64.min)).prefix { $0.key.incarnation == incarnation }
            .map(\.value)
    }

    /// Moves each turn that still has its message to its own conversation, and marks the conversations of the
    /// overwritten turns as lost. It reads only the tables, because the indexes of a node that has loaded a snapshot
    /// differ from those of a node that has applied the overwrite.
    mutating func separateSharedIncarnations() {
        guard indexes.conversations.hasSharedIncarnation else { return }
        indexes.conversations = ConversationIndex(tables.wrappedValue)
        let displaced = sharedIncarnations.flatMap { removeRows(ofShared: $0) }
        for (turn, overwriter) in displaced { requeue(turn, foundUnder: overwriter) }
        let overwritten = tables.tasks.rows.filter { $0.value.record.awaitsTurn && !isTurn($0.key) }.map(\.key)
        for key in overwritten { failOverwrittenTurn(key) }
    }

    private mutating func removeRows(ofShared incarnation: UInt64) -> [(TurnRecord, ConversationRecord?)] {
        let conversation = tables.conversations[NumberKey(incarnation)]
        let turns = turnRows(of: incarnation).map(\.record)
        for turn in turns {
            let key = ConversationRowKey(incarnation, turn.number)
            tables.turns.remove(key, &entry.changes)
            indexes.conversations.turnChanged(key, from: turn, to: nil)
            indexes.payloadsChanged(from: turn.payloadParts, to: [])
        }
        removeConversation(incarnation)
        return turns.map { ($0, conversation) }
    }

    /// A report names its conversation. Any other turn was accepted later, by the record that was left.
    private mutating func requeue(_ displaced: TurnRecord, foundUnder overwriter: ConversationRecord?) {
        guard let key = displaced.task, let record = tables.tasks[key], record.awaitsTurn else { return }
        var name = overwriter?.hasErasure == false ? overwriter?.name : nil
        if displaced.reportsTo != 0 { name = liveAddressee(of: record, tenant: key.tenant) }
        guard let name else { return abortErased(key, by: "") }
        var turn = displaced
        // The end of an overwritten turn is written to the row that has replaced it.
        turn.statusCode = .unspecified
        turn.endedWall = 0
        var conversation = conversation(named: name, tenant: key.tenant) ?? provisionalPlaceholder(name, key.tenant)
        enqueue(&turn, in: &conversation)
    }

    private mutating func failOverwrittenTurn(_ key: TaskKey) {
        guard var record = tables.tasks[key], record.awaitsTurn else { return }
        guard let name = liveAddressee(of: record, tenant: key.tenant) else { return abortErased(key, by: "") }
        let failure = Failure(.stateLost, message: "an earlier release has overwritten the message of this report")
        terminate(&record, at: key, as: .failed, failure: failure)
        var conversation = conversation(named: name, tenant: key.tenant) ?? provisionalPlaceholder(name, key.tenant)
        conversation.lostRevision = currentRevision.rawValue
        markChanged(&conversation)
        putConversation(conversation)
        failAsLost(conversation.runningTurn, of: conversation)
    }

    /// The conversation of a report, unless it has been deleted.
    private func liveAddressee(of report: TaskRecord, tenant: String) -> ConversationName? {
        let address = report.lineage.conversation
        let hasEnded = hasConversationEnded(named: address.name, tenant: tenant, incarnation: address.incarnation)
        return hasEnded ? nil : address.name
    }
}

extension BatchedCommand {
    fileprivate var isReport: Bool {
        if case .childSpawned(let command) = body { command.hasTurn } else { false }
    }
}
