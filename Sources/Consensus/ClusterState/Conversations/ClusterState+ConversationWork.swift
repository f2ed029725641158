import Raft
import SwiftProtobuf

/// The deferred work of conversations: starting the next turn, removing replaced history, expiry and erasure.
extension ClusterState {
    mutating func apply(_ command: ConversationDeleted) -> Outcome {
        guard command.requestedBy.utf8.count <= limits.principalBytes else {
            return .rejected(.invalid(field: "requested_by"))
        }
        guard let conversation = tables.conversations[NumberKey(command.incarnation)], !conversation.hasErasure,
            Bytes.equal(conversation.tenant, entry.tenant)
        else { return .rejected(.conversation(.unknown)) }
        beginErasure(of: conversation, by: command.requestedBy)
        return .done(count: 1)
    }

    /// It has its own bound, so that a large erasure does not delay other tasks.
    mutating func continueConversations() {
        for _ in 0..<limits.movesPerEntry {
            guard let due = indexes.conversations.due.first, due.time <= position.now else { return }
            guard var conversation = tables.conversations[due.subject] else {
                preconditionFailure("the index names conversations")
            }
            if !conversation.hasErasure, conversation.runningTurn == 0, !conversation.queuedTurns.isEmpty {
                startNextTurn(of: &conversation)
                putConversation(conversation)
            } else if conversation.historyErased < conversation.historyStart {
                guard entry.forgottenLeft > 0 else { return }
                while entry.forgottenLeft > 0, conversation.historyErased < conversation.historyStart {
                    entry.forgottenLeft -= 1
                    removeOldestHistoryItem(of: &conversation)
                }
                putConversation(conversation)
            } else if conversation.hasErasure {
                eraseNextTurn(of: conversation)
            } else {
                beginErasure(of: conversation, by: "")
            }
        }
    }

    /// Frees the name, drops the state and fences the running turn.
    private mutating func beginErasure(of conversation: ConversationRecord, by actor: String) {
        var conversation = conversation
        conversation.erasure.requestedBy = actor
        conversation.erasure.nextTurn = 1
        conversation.clearState()
        conversation.historyStart = conversation.historyEnd
        putConversation(conversation)
        if let running = turn(conversation.runningTurn, of: conversation)?.task { abortTurn(running, by: actor) }
    }

    /// Deletes the task of one turn. A task that cannot be deleted yet is left for the next pass.
    private mutating func eraseNextTurn(of conversation: ConversationRecord) {
        guard conversation.rowBytes > 0 else { return removeConversation(conversation.incarnation) }
        var conversation = conversation
        let start = ConversationRowKey(conversation.incarnation, conversation.erasure.nextTurn)
        guard let (place, row) = tables.turns.rows.first(from: start), place.incarnation == start.incarnation,
            let key = row.record.task, makeRoomForDeletion()
        else {
            conversation.erasure.nextTurn = 1
            conversation.erasure.resumeAt =
                position.now.adding(milliseconds: ConversationLimits.erasureRetryMilliseconds).microseconds
            return putConversation(conversation)
        }
        conversation.erasure.nextTurn = place.number + 1
        putConversation(conversation)
        abortTurn(key, by: conversation.erasure.requestedBy)
        guard !hasUnfinishedDescendants(key), unfinishedDependent(of: key) == nil else { return }
        if removeTask(key) != nil { entry.changedTasks.append(key) }
        recordDeletion(of: key, by: conversation.erasure.requestedBy)
    }

    /// Cancels a turn without a grace period, because its state is gone.
    private mutating func abortTurn(_ key: TaskKey, by actor: String) {
        guard var record = tables.tasks[key], !record.status.isTerminal else { return }
        record.cancelledBy = actor
        record.cancelReason = "the conversation was deleted"
        cancelDescendants(of: key)
        if record.isOnNode { announceRelease(of: key, record) }
        terminate(&record, at: key, as: .cancelled)
    }
}
