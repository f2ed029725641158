import SwiftProtobuf

/// Retries turns, and lets an owner set a conversation's state and history.
extension ClusterState {
    /// Why a turn cannot be retried; nil if it can.
    public func refusal(ofRetrying turn: TurnRecord, in conversation: ConversationRecord) -> ConversationRefusal? {
        guard turn.status == .failed || turn.status == .cancelled else { return .notRetriable }
        // A stopped steering message follows the retry of its turn, which may be quick.
        let lastCommitted = self.turn(conversation.lastCommittedTurn, of: conversation)
        let followsRetry = !turn.offeredTo.isEmpty && Bytes.equal(turn.offeredTo, lastCommitted?.retries ?? "")
        guard turn.number > conversation.lastCommittedTurn || followsRetry else { return .notRetriable }
        guard turn.takenBy.isEmpty else { return .taken }
        return turn.isOutcomeUnknown ? .unknownOutcome : nil
    }

    /// The proposer has checked a turn that the state lacks. Such a turn cannot change without coming back.
    func retryRejection(of request: TurnRequest) -> Rejection? {
        guard request.retries.utf8.count <= limits.identifierBytes, request.sender.utf8.count <= limits.principalBytes,
            request.retries.isEmpty == request.sender.isEmpty
        else { return .invalid(field: "retries") }
        guard let (conversation, turn) = TaskKey(tenant: entry.tenant, id: request.retries).flatMap(turn(of:)) else {
            return nil
        }
        return refusal(ofRetrying: turn, in: conversation).map { .conversation($0) }
    }

    /// Whether a function that must not run twice has started, and has stored no outcome.
    func hasUnknownOutcome(_ key: TaskKey) -> Bool {
        guard supportsChats else { return false }
        if tables.folds[key]?.turn.isOutcomeUnknown == true { return true }
        return checkpointRows(of: key, step: 0).contains { row in
            let details = row.value.record.details
            return details.onceCode == .started ? details.contentCode == .pending : details.onceCode == .unknown
        }
    }

    mutating func apply(_ command: ConversationChanged) -> Outcome {
        let change = command.change
        guard change.isValid, !change.hasDirectory, change.replacesHistory || change.items.isEmpty else {
            return .rejected(.invalid(field: "change"))
        }
        guard var conversation = conversation(named: command.name, tenant: entry.tenant) else {
            return .rejected(.conversation(mayBeArchived(command.name, tenant: entry.tenant) ? .notLoaded : .unknown))
        }
        if awaitsLoad(conversation) { return .rejected(.conversation(.notLoaded)) }
        if isLost(conversation) { return .rejected(.conversation(.stateLost)) }
        guard conversation.revision == command.observedRevision, conversation.openTurnCount == 0 else {
            return .rejected(.conversation(.changed))
        }
        guard change.length == 0 || mayConversationsGrow else { return .rejected(.conversation(.full)) }
        write(change, to: &conversation, by: "", version: "")
        markActive(&conversation)
        putConversation(conversation)
        return .done(count: 1)
    }
}

extension TurnRecord {
    /// The message key of this turn's retry, so that it has only one.
    public var retryKey: UInt64 {
        max(1, SHA256.hash(Array("retry \(taskID)".utf8)).bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }
}
