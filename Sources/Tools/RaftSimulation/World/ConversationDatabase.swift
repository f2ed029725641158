import ClusterState
import SwiftProtobuf

/// PostgreSQL's copy of the conversations' heads, with a replica that lags.
struct ConversationDatabase {
    private struct Content {
        var mark: UInt64 = 0
        var names: [ConversationDigest: ArchivedConversation] = [:]
    }

    private var primary = Content()
    private var replica = Content()

    mutating func replicate() { replica = primary }
    mutating func failOver() { primary = replica }

    /// Does what the leader would do next, and returns the command that reports it.
    mutating func serve(_ state: ClusterState) -> Command.OneOf_Body? {
        let archive = state.conversationArchive
        guard state.isConversationArchiveReady else { return nil }
        guard archive.usesDatabase, primary.mark == archive.through else {
            return .conversationArchiveOpened(state.conversationArchiveOpening(at: primary.mark))
        }
        if let waiting = Array(state.conversationsToLoad).first {
            var command = ConversationLoaded()
            command.incarnation = waiting.incarnation
            command.epoch = archive.epoch
            command.readThrough = primary.mark
            command.archived = primary.names[waiting.digest] ?? ArchivedConversation()
            return .conversationLoaded(command)
        }
        return state.unsavedConversationCount > 0 ? .conversationsStored(write(state.conversationBatch())) : nil
    }

    private mutating func write(_ batch: ConversationBatch) -> ConversationsStored {
        var batch = batch
        primary.mark = batch.mark
        var copy = ArchivedConversation()
        copy.mark = batch.mark
        for (digest, end) in batch.ends where primary.names[digest]?.incarnation ?? 0 < end.incarnation {
            copy.incarnation = end.incarnation
            primary.names[digest] = copy
        }
        for (place, part) in batch.parts.enumerated() where part.stored.includesHead {
            copy.incarnation = part.record.incarnation
            copy.head = part.record
            primary.names[part.record.digest] = copy
            if part.record.progress.needsCheck { batch.parts[place].stored.gaps = ConversationGaps() }
        }
        return batch.stored
    }
}
