import FoundationEssentials
import Raft
import SwiftProtobuf

/// Records what PostgreSQL has of conversations, and removes it from the state after the grace period.
extension ClusterState {
    mutating func apply(_ command: ConversationsStored) -> Outcome {
        var archive = conversationArchive
        guard isConversationArchiveReady, archive.usesDatabase, command.epoch == archive.epoch,
            command.mark > archive.through, command.mark < currentRevision.rawValue
        else { return .rejected(.stale) }
        guard max(command.conversations.count, command.ends.count) <= ConversationLimits.conversationsPerBatch else {
            return .rejected(.invalid(field: "conversations"))
        }
        archive.through = command.mark
        putConversationArchive(archive)
        for stored in command.conversations { markStored(stored, in: command.mark) }
        for end in command.ends {
            guard let digest = ConversationDigest(bytes: ArraySlice(end.nameDigest)),
                var tombstone = tables.conversationTombstones[digest], tombstone.isDeleted,
                tombstone.incarnation == end.incarnation
            else { continue }
            tombstone.mark = command.mark
            setTombstone(tombstone, of: digest)
            boundConversationTombstones()
        }
        return .done(count: 1)
    }

    private mutating func markStored(_ stored: StoredConversation, in mark: UInt64) {
        guard var conversation = tables.conversations[NumberKey(stored.incarnation)], !conversation.hasErasure,
            !conversation.hasLoad, !conversation.hasTentative, conversation.progress.queuedRevision != 0
        else { return }
        var progress = conversation.progress
        let written = min(stored.turnsEnd, conversation.turnsEnd, progress.turnsEnd + ConversationLimits.batchRows)
        let unsaved = residentTurns(of: conversation, from: progress.turnsEnd)
            .first { $0.number >= written || $0.changedRevision > mark }
        progress.turnsEnd = max(progress.turnsEnd, min(written, unsaved.map { UInt64($0.number) } ?? written))
        progress.itemsEnd = max(progress.itemsEnd, min(stored.itemsEnd, conversation.historyEnd))
        progress.lastMark = mark
        progress.queuedRevision = currentRevision.rawValue
        if stored.hasGaps { progress.needsCheck = false }
        if stored.includesHead, !progress.needsCheck {
            if progress.firstMark == 0 { progress.firstMark = mark }
            progress.headMark = mark
            progress.storedAt = max(1, position.now.microseconds)
            if conversation.changedRevision <= mark { progress.queuedRevision = 0 }
            if !progress.hasTrim, conversation.rowBytes > ConversationLimits.residentBytesUnderPressure {
                progress.trim.storedAt = progress.storedAt
                progress.trim.turnsEnd = progress.turnsEnd
                progress.trim.itemsEnd = progress.itemsEnd
            }
        }
        conversation.progress = progress
        let hasNewGaps = stored.hasGaps && record(stored.gaps, in: &conversation)
        if hasNewGaps { conversation.lostRevision = currentRevision.rawValue }
        putConversation(conversation)
        if hasNewGaps { failAsLost(conversation.runningTurn, of: conversation) }
    }

    // MARK: Releasing rows

    private var areConversationsUnderPressure: Bool {
        conversationBytes > min(settings.retainedLimitBytes, conversationLimitBytes / 2)
    }

    /// The next conversation to trim or to evict.
    var nextRelease: Due<UInt64>? {
        guard let first = indexes.conversations.archive.releasable.entries.first else { return nil }
        let grace: UInt64 = areConversationsUnderPressure ? 0 : settings.evictionGraceMilliseconds
        return Due(time: ClusterTime(microseconds: first.rank).adding(milliseconds: grace), subject: first.subject)
    }

    /// It may take several entries, and the conversation can become active between them.
    mutating func releaseRows(of conversation: ConversationRecord) {
        var conversation = conversation
        let progress = conversation.progress
        if progress.hasTrim {
            let kept =
                areConversationsUnderPressure
                ? ConversationLimits.residentBytesUnderPressure : ConversationLimits.residentBytes
            let needed = conversation.uncommittedTurns(before: UInt64(conversation.lastStartedTurn)).lowerBound
            let turnsEnd = min(progress.trim.turnsEnd, progress.turnsEnd, needed)
            if removeRows(of: &conversation, turnsEnd: turnsEnd, itemsEnd: progress.trim.itemsEnd, keeping: kept) {
                conversation.progress.clearTrim()
            }
            return putConversation(conversation)
        }
        guard removeRows(of: &conversation, turnsEnd: .max, itemsEnd: conversation.historyEnd, keeping: 0) else {
            return putConversation(conversation)
        }
        removeConversation(conversation.incarnation)
        var tombstone = ConversationTombstone()
        tombstone.incarnation = conversation.incarnation
        tombstone.mark = progress.headMark
        tombstone.firstMark = progress.firstMark
        setTombstone(tombstone, of: conversation.digest)
        boundConversationTombstones()
    }

    /// Removes the oldest turns, and then the oldest items. False if the entry's bound stopped it.
    private mutating func removeRows(
        of conversation: inout ConversationRecord, turnsEnd: UInt64, itemsEnd: UInt64, keeping bytes: UInt64
    ) -> Bool {
        let turnsEnd = min(turnsEnd, conversation.openTurns.first.map { UInt64($0) } ?? .max)
        while conversation.rowBytes > bytes, let turn = firstTurn(of: conversation), turn.number < turnsEnd {
            guard takeRowRemoval() else { return false }
            removeTurn(turn.number, of: &conversation)
            conversation.firstResidentTurn = max(conversation.firstResidentTurn, UInt64(turn.number) + 1)
        }
        while conversation.rowBytes > bytes, conversation.firstResidentItem < itemsEnd {
            guard takeRowRemoval() else { return false }
            removeOldestHistoryItem(of: &conversation)
        }
        return true
    }

    // MARK: Tombstones

    mutating func setTombstone(_ tombstone: ConversationTombstone?, of digest: ConversationDigest) {
        let old = tables.conversationTombstones[digest]
        indexes.conversations.archive.tombstoneChanged(digest, from: old, to: tombstone)
        if let tombstone {
            tables.conversationTombstones.put(tombstone, at: digest, &entry.changes)
        } else {
            tables.conversationTombstones.remove(digest, &entry.changes)
        }
    }

    /// Call it after adding one. It drops more than one, so that a lowered limit is reached.
    mutating func boundConversationTombstones() {
        for _ in 0..<4 {
            guard let digest = surplusTombstone, let tombstone = tables.conversationTombstones[digest] else { return }
            setTombstone(nil, of: digest)
            guard tombstone.mark != 0 else { continue }
            let key = digest.bucket(of: limits.evictionBuckets)
            var bucket = tables.conversationBuckets[key] ?? ConversationBucket()
            bucket.mark = max(bucket.mark, tombstone.mark)
            bucket.firstMark = max(bucket.firstMark, tombstone.firstMark)
            bucket.lostRevision = max(bucket.lostRevision, tombstone.lostRevision)
            bucket.lostNamesRevision = max(bucket.lostNamesRevision, tombstone.lostRevision)
            tables.conversationBuckets.put(bucket, at: key, &entry.changes)
            var archive = conversationArchive
            guard !archive.includesUnlisted else { continue }
            archive.includesUnlisted = true
            putConversationArchive(archive)
        }
    }

    private var surplusTombstone: ConversationDigest? {
        func oldest(of ranking: Ranking<ConversationDigest>, above limit: Int) -> ConversationDigest? {
            ranking.entries.count > limit ? ranking.entries.first?.subject : nil
        }
        let index = indexes.conversations.archive
        let limit = ConversationLimits.tombstones
        if let digest = oldest(of: index.lost, above: limit) { return digest }
        guard !isRewindingConversations else { return nil }
        guard conversationArchive.usesDatabase else { return oldest(of: index.unsavedEnds, above: limit) }
        return oldest(of: index.evicted, above: min(limit, Int(clamping: settings.tombstoneLimit)))
            ?? oldest(of: index.savedEnds, above: limit)
    }
}
