import Raft
import SwiftProtobuf

/// The deferred work of conversations, in the order of its urgency.
extension ClusterState {
    var nextConversationWork: ClusterTime? {
        if firstRestoredConversation != nil || firstOutdatedLoad != nil || isRewindingConversations {
            return position.now
        }
        return [indexes.conversations.due.first?.time, nextRelease?.time].compactMap { $0 }.min()
    }

    /// It has its own bound, so that a large erasure does not delay other tasks.
    mutating func continueConversations() {
        for _ in 0..<limits.movesPerEntry {
            if let incarnation = firstRestoredConversation {
                requestComparison(of: indexedConversation(incarnation))
            } else if let incarnation = firstOutdatedLoad {
                putConversation(indexedConversation(incarnation).repeatingLoad())
            } else if let due = indexes.conversations.due.first, due.time <= position.now {
                guard advance(indexedConversation(due.subject.value)) else { return }
            } else if isRewindingConversations {
                rewindNextConversation()
            } else if let next = nextRelease, next.time <= position.now, entry.forgottenLeft > 0 {
                releaseRows(of: indexedConversation(next.subject))
            } else {
                return
            }
        }
    }

    /// Takes one step for a conversation that is due. False if this entry may remove no more rows.
    private mutating func advance(_ conversation: ConversationRecord) -> Bool {
        var conversation = conversation
        if conversation.hasTurnToStart, isLost(conversation) {
            failAsLost(conversation.queuedTurns[0], of: conversation)
        } else if conversation.hasTurnToStart {
            startNextTurn(of: &conversation)
            putConversation(conversation)
        } else if entry.forgottenLeft == 0 {
            return false
        } else if conversation.firstResidentItem < conversation.historyStart {
            while conversation.firstResidentItem < conversation.historyStart, takeRowRemoval() {
                removeOldestHistoryItem(of: &conversation)
            }
            putConversation(conversation)
        } else if conversation.hasErasure {
            eraseNextTurn(of: conversation)
        } else if conversation.hasLoad {
            discardRestoredTurns(of: conversation)
        } else if conversation.pinnedUntil != 0 {
            conversation.pinnedUntil = 0
            putConversation(conversation)
        } else if hasUnfinishedDescendants(conversation) {
            restartIdlePeriod(of: &conversation)
            markChanged(&conversation)
            putConversation(conversation)
        } else {
            beginErasure(of: conversation, by: "")
        }
        return true
    }

    /// Counts against the rows that one entry may remove. False if none is left.
    mutating func takeRowRemoval(weight: Int = 1) -> Bool {
        guard entry.forgottenLeft > 0 else { return false }
        entry.forgottenLeft = max(0, entry.forgottenLeft - weight)
        return true
    }
}
