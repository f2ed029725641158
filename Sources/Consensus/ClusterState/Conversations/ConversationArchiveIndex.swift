import SwiftProtobuf

/// Subjects in the order of a number that each has.
struct Ranking<Subject: Comparable & Sendable>: Sendable {
    struct Entry: Comparable, Sendable {
        let rank: UInt64
        let subject: Subject

        static func < (left: Entry, right: Entry) -> Bool {
            left.rank == right.rank ? left.subject < right.subject : left.rank < right.rank
        }
    }

    private(set) var entries = OrderedSet<Entry>()

    /// The rank 0 stands for a subject that is not listed.
    mutating func move(_ subject: Subject, from old: UInt64, to new: UInt64) {
        guard old != new else { return }
        if old != 0 { entries.remove(Entry(rank: old, subject: subject)) }
        if new != 0 { entries.insert(Entry(rank: new, subject: subject)) }
    }

    func last(above rank: UInt64) -> Subject? {
        entries.members.last.flatMap { $0.key.rank > rank ? $0.key.subject : nil }
    }
}

/// The queues in which conversations and their tombstones wait to be written, loaded or dropped.
struct ConversationArchiveIndex: Sendable {
    private(set) var unsaved = Ranking<UInt64>()
    private(set) var loading = Ranking<UInt64>()
    private(set) var releasable = Ranking<UInt64>()
    private(set) var byMark = Ranking<UInt64>()
    private(set) var byGeneration = Ranking<UInt64>()
    private(set) var tentative = Ranking<UInt64>()
    /// Each tombstone is in one of these four. All but the last are ranked by mark.
    private(set) var evicted = Ranking<ConversationDigest>()
    private(set) var lost = Ranking<ConversationDigest>()
    private(set) var savedEnds = Ranking<ConversationDigest>()
    private(set) var unsavedEnds = Ranking<ConversationDigest>()

    mutating func conversationChanged(_ incarnation: UInt64, from old: ConversationRecord?, to new: ConversationRecord?)
    {
        func update(_ ranking: inout Ranking<UInt64>, _ rank: (ConversationRecord) -> UInt64) {
            let before: UInt64 = old.map { $0.hasErasure ? 0 : rank($0) } ?? 0
            let after: UInt64 = new.map { $0.hasErasure ? 0 : rank($0) } ?? 0
            ranking.move(incarnation, from: before, to: after)
        }
        update(&unsaved) { $0.hasLoad || $0.hasTentative ? 0 : $0.progress.queuedRevision }
        // Those with a turn that waits go first.
        update(&loading) { !$0.hasLoad || $0.load.code == .discarding ? 0 : $0.openTurnCount > 0 ? 1 : 2 }
        update(&releasable) { $0.releasableSince }
        update(&byMark) { $0.progress.lastMark }
        update(&byGeneration) { UInt64($0.generation) }
        update(&tentative) { $0.tentative.revision }
    }

    mutating func tombstoneChanged(
        _ digest: ConversationDigest, from old: ConversationTombstone?, to new: ConversationTombstone?
    ) {
        func update(_ ranking: inout Ranking<ConversationDigest>, _ rank: (ConversationTombstone) -> UInt64) {
            ranking.move(digest, from: old.map(rank) ?? 0, to: new.map(rank) ?? 0)
        }
        update(&evicted) { !$0.isDeleted && $0.lostRevision == 0 ? $0.mark : 0 }
        update(&lost) { $0.lostRevision != 0 ? $0.mark : 0 }
        update(&savedEnds) { $0.isDeleted ? $0.mark : 0 }
        update(&unsavedEnds) { $0.isDeleted && $0.mark == 0 ? $0.incarnation : 0 }
    }
}
