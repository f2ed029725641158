import Raft
import SwiftProtobuf

/// Records what PostgreSQL has lost of conversations, and decides which of them may be outdated.
extension ClusterState {
    public var conversationArchive: ConversationArchiveRecord {
        tables.conversationArchive[SingleKey()] ?? ConversationArchiveRecord()
    }

    mutating func putConversationArchive(_ record: ConversationArchiveRecord) {
        tables.conversationArchive.put(record, at: SingleKey(), &entry.changes)
    }

    /// True from a restore or a quorum recovery until the leader has reported what PostgreSQL has.
    public var awaitsConversationArchive: Bool {
        supportsConversations && generation > max(1, Revision(rawValue: conversationArchive.epoch).generation)
    }

    /// Whether batches and loads are accepted, and `judge` is valid.
    public var isConversationArchiveReady: Bool {
        !awaitsConversationArchive && !isRewindingConversations && firstRestoredConversation == nil
    }

    /// The command that reports a mark which was read after this state.
    public func conversationArchiveOpening(at mark: UInt64) -> ConversationArchiveOpened {
        var command = ConversationArchiveOpened()
        command.observedEpoch = conversationArchive.epoch
        command.observedThrough = conversationArchive.through
        command.generation = UInt32(generation)
        command.foundThrough = mark
        command.usesDatabase = true
        return command
    }

    mutating func apply(_ command: ConversationArchiveOpened) -> Outcome {
        var archive = conversationArchive
        let now = currentRevision.rawValue
        let found = command.foundThrough
        let isRestore = awaitsConversationArchive
        guard command.generation == UInt32(generation), command.observedEpoch == archive.epoch,
            command.observedThrough == archive.through, found < now, !isRewindingConversations,
            command.usesDatabase || isRestore
        else { return .rejected(.stale) }
        // Nothing shows what an earlier generation did after its last batch, even if PostgreSQL has survived.
        let oldest = tables.conversations.rows.first(from: NumberKey(0))?.key.value ?? now
        if isRestore, archive.through != 0 || Revision(rawValue: oldest).generation < generation {
            archive.restoreRevision = now
        }
        if found != 0, found != archive.through {
            // A dump of an earlier generation may also be loaded after the restore.
            let isEarlier = Revision(rawValue: found).generation < generation
            if isEarlier { archive.restoreRevision = now }
            if isEarlier || !archive.usesDatabase { archive.includesUnlisted = true }
        }
        if found < archive.through {
            archive.gapRevision = now
            markBuckets(lostAfter: found)
        }
        archive.epoch = now
        archive.through = found
        archive.usesDatabase = command.usesDatabase
        putConversationArchive(archive)
        return .done(count: now)
    }

    // MARK: Rewinding

    private mutating func markBuckets(lostAfter mark: UInt64) {
        for (key, row) in tables.conversationBuckets.rows where row.record.mark > mark {
            var bucket = row.record
            bucket.lostRevision = currentRevision.rawValue
            if bucket.firstMark > mark { bucket.lostNamesRevision = currentRevision.rawValue }
            bucket.mark = mark
            bucket.firstMark = min(bucket.firstMark, mark)
            tables.conversationBuckets.put(bucket, at: key, &entry.changes)
        }
    }

    /// Whether a record or a tombstone still relies on a batch that PostgreSQL has lost.
    var isRewindingConversations: Bool { conversationInGap != nil || tombstoneInGap != nil }

    private var conversationInGap: UInt64? {
        indexes.conversations.archive.byMark.last(above: conversationArchive.through)
    }

    private var tombstoneInGap: ConversationDigest? {
        let through = conversationArchive.through
        return indexes.conversations.archive.savedEnds.last(above: through)
            ?? indexes.conversations.archive.evicted.last(above: through)
    }

    mutating func rewindNextConversation() {
        let archive = conversationArchive
        if let incarnation = conversationInGap {
            var conversation = indexedConversation(incarnation)
            var progress = ConversationProgress()
            progress.queuedRevision = currentRevision.rawValue
            if conversation.progress.firstMark <= archive.through {
                progress.firstMark = conversation.progress.firstMark
            }
            progress.turnsEnd = min(conversation.firstResidentTurn, UInt64(firstTurn(of: conversation)?.number ?? .max))
            progress.itemsEnd = conversation.firstResidentItem
            progress.needsCheck = true
            conversation.progress = progress
            putConversation(conversation)
        } else if let digest = tombstoneInGap, var tombstone = tables.conversationTombstones[digest] {
            if tombstone.isDeleted { tombstone.mark = 0 } else { tombstone.lostRevision = archive.gapRevision }
            setTombstone(tombstone, of: digest)
            boundConversationTombstones()
        }
    }

    // MARK: Judging

    /// Whether PostgreSQL has to be read for a name that has no record in the state.
    public func mayBeArchived(_ name: ConversationName, tenant: String) -> Bool {
        guard name.isValid(limits), tenant.utf8.count <= TaskKey.maximumTenantBytes else { return false }
        let archive = conversationArchive
        let mayBeUnlisted =
            awaitsConversationArchive || archive.includesUnlisted || archive.restoreRevision > archive.acceptedRevision
        guard let tombstone = tables.conversationTombstones[ConversationDigest(name, tenant: tenant)] else {
            return mayBeUnlisted
        }
        // An earlier generation may have used the name again after the backup.
        return !tombstone.isDeleted
            || mayBeUnlisted && Revision(rawValue: tombstone.incarnation).generation < generation
    }

    /// Whether PostgreSQL may have any conversation that the state lacks.
    public var hasArchivedConversations: Bool {
        let index = indexes.conversations.archive
        return awaitsConversationArchive || conversationArchive.includesUnlisted || !index.evicted.entries.isEmpty
            || !index.lost.entries.isEmpty
    }

    /// Whether its turns fail until its owner accepts its state.
    public func isLost(_ conversation: ConversationRecord) -> Bool {
        conversation.lostRevision > conversationArchive.acceptedRevision
    }

    /// Whether PostgreSQL's copy is of an incarnation that has been deleted since.
    public func isDeleted(incarnation: UInt64, of digest: ConversationDigest) -> Bool {
        incarnation < tables.conversationTombstones[digest]?.incarnation ?? 0
    }

    /// The conversation according to PostgreSQL's copy, without any resident rows. Nil if there is none. It is empty
    /// and lost if PostgreSQL should have a copy and does not.
    public func judge(
        _ archived: ArchivedConversation, named name: ConversationName, tenant: String
    ) -> ConversationRecord? {
        let digest = ConversationDigest(name, tenant: tenant)
        let copy = isDeleted(incarnation: archived.incarnation, of: digest) ? ArchivedConversation() : archived
        var conversation = emptyConversation(name, tenant: tenant)
        conversation.createdWall = position.wallTime
        conversation.updatedWall = position.wallTime
        conversation.lostRevision = gapRevision(of: copy, digest)
        guard copy.hasHead else {
            let restore = conversationArchive.restoreRevision
            let deletion = max(copy.incarnation, tables.conversationTombstones[digest]?.incarnation ?? 0)
            if deletion < restore { conversation.lostRevision = max(conversation.lostRevision, restore) }
            return isLost(conversation) ? conversation : nil
        }
        var losses: [UInt64] = [conversation.lostRevision, copy.head.lostRevision]
        if copy.mark < conversationArchive.restoreRevision { losses.append(conversationArchive.restoreRevision) }
        conversation.adopt(copy)
        conversation.lostRevision = losses.max() ?? 0
        return conversation
    }

    /// The revision that recorded a gap in which a newer copy may lie; 0 if there is none.
    private func gapRevision(of copy: ArchivedConversation, _ digest: ConversationDigest) -> UInt64 {
        if let tombstone = tables.conversationTombstones[digest] {
            guard !tombstone.isDeleted, copy.mark < tombstone.mark else { return 0 }
            return tombstone.lostRevision == 0 ? currentRevision.rawValue : tombstone.lostRevision
        }
        guard let bucket = tables.conversationBuckets[digest.bucket(of: limits.evictionBuckets)] else { return 0 }
        let revision = copy.hasHead ? bucket.lostRevision : bucket.lostNamesRevision
        return copy.mark < revision ? revision : 0
    }

    /// Takes the result of a check of the rows that have left the state. True if it differs from what was known.
    func record(_ found: ConversationGaps, in conversation: inout ConversationRecord) -> Bool {
        var checked = conversation
        checked.gaps.turnsEnd = max(conversation.gaps.turnsEnd, min(found.turnsEnd, conversation.firstResidentTurn))
        // The history may have been replaced since the check.
        checked.gaps.items = found.items.filter {
            $0.start >= conversation.historyStart && $0.end <= conversation.firstResidentItem
        }
        guard checked.hasValidHistory, checked.gaps != conversation.gaps else { return false }
        conversation = checked
        markChanged(&conversation)
        return true
    }

    /// Fails an open turn. Write the conversation before, because this changes it.
    mutating func failAsLost(_ number: UInt32, of conversation: ConversationRecord) {
        guard let key = turn(number, of: conversation)?.task, var record = tables.tasks[key], !record.status.isTerminal
        else { return }
        if record.isOnNode { announceRelease(of: key, record) }
        let failure = Failure(.stateLost, message: ConversationRefusal.stateLost.explanation)
        terminate(&record, at: key, as: .failed, failure: failure)
    }

    mutating func apply(_ command: ConversationLossAccepted) -> Outcome {
        guard command.hasName else {
            guard !awaitsConversationArchive else { return .rejected(.conversation(.notLoaded)) }
            var archive = conversationArchive
            archive.acceptedRevision = currentRevision.rawValue
            putConversationArchive(archive)
            return .done(count: 1)
        }
        guard var conversation = conversation(named: command.name, tenant: entry.tenant), !awaitsLoad(conversation),
            conversation.incarnation == command.incarnation
        else { return .rejected(.conversation(.notLoaded)) }
        let hasNewGaps = command.hasGaps && record(command.gaps, in: &conversation)
        conversation.lostRevision = 0
        confirmLoad(of: &conversation)
        markChanged(&conversation)
        putConversation(conversation)
        // The positions in the history have moved.
        if hasNewGaps { failAsLost(conversation.runningTurn, of: conversation) }
        return .done(count: 1)
    }
}

extension ConversationRecord {
    /// Takes what outlives an eviction.
    fileprivate mutating func adopt(_ copy: ArchivedConversation) {
        let head = copy.head
        incarnation = copy.incarnation
        revision = head.revision
        changedRevision = min(head.changedRevision, copy.mark)
        createdWall = head.createdWall
        updatedWall = head.updatedWall
        state = head.state
        lastTurn = head.lastTurn
        lastStartedTurn = head.lastStartedTurn
        lastCommittedTurn = head.lastCommittedTurn
        turnsWithCheckpoints = head.turnsWithCheckpoints.suffix(ConversationLimits.unfinishedTurns)
        historyStart = head.historyStart
        lastReplacingTask = head.lastReplacingTask
        stateVersion = head.stateVersion
        customer = head.customer
        endsWithFailure = head.endsWithFailure
        if head.hasDirectory { directory = head.directory }
        historyEnd = head.historyEnd
        expiresAt = head.expiresAt
        gaps = head.gaps
        recentMessages = head.recentMessages.suffix(ConversationLimits.recentMessages)
        firstResidentTurn = turnsEnd
        firstResidentItem = historyEnd
        progress.turnsEnd = turnsEnd
        progress.itemsEnd = historyEnd
        progress.firstMark = head.progress.firstMark == 0 ? copy.mark : head.progress.firstMark
        progress.headMark = copy.mark
        progress.lastMark = copy.mark
    }
}
