import Raft
import SwiftProtobuf

/// A load that finds a conversation lost is tentative. The record stays in the state and is not written until the loss
/// is accepted, so that it cannot overwrite a newer copy that returns to PostgreSQL, for example from a dump.
extension ClusterState {
    /// Whether PostgreSQL may have changed since a tentative load, or all losses were accepted.
    func hasOutdatedLoad(_ conversation: ConversationRecord) -> Bool {
        conversation.hasTentative
            && conversation.tentative.revision < max(conversationArchive.epoch, conversationArchive.acceptedRevision)
    }

    var firstOutdatedLoad: UInt64? {
        guard let incarnation = indexes.conversations.archive.tentative.entries.first?.subject else { return nil }
        return hasOutdatedLoad(indexedConversation(incarnation)) ? incarnation : nil
    }

    /// The tombstone stays, because the next load is judged by it.
    mutating func markTentative(_ conversation: inout ConversationRecord, loadedFrom copy: ArchivedConversation) {
        conversation.tentative.revision = currentRevision.rawValue
        conversation.tentative.lastTurn = conversation.lastTurn
        guard var tombstone = tables.conversationTombstones[conversation.digest], !tombstone.isDeleted,
            tombstone.lostRevision == 0, copy.mark < tombstone.mark
        else { return }
        tombstone.lostRevision = conversation.lostRevision
        setTombstone(tombstone, of: conversation.digest)
        boundConversationTombstones()
    }

    /// From now on the record decides, and not PostgreSQL's copy.
    mutating func confirmLoad(of conversation: inout ConversationRecord) {
        conversation.clearTentative()
        let digest = conversation.digest
        if tables.conversationTombstones[digest]?.isDeleted == false { setTombstone(nil, of: digest) }
    }
}

extension ConversationRecord {
    /// The record that waits for a tentative load to be done again.
    func repeatingLoad() -> ConversationRecord {
        guard hasTentative else { return self }
        var waiting = self
        waiting.clearTentative()
        if tentative.isRestored {
            waiting.load.code = .restored
            waiting.load.restoredTurns = tentative.lastTurn
        } else {
            waiting.load.code = .placeholder
            waiting.lostRevision = 0
        }
        return waiting
    }
}
