import SwiftProtobuf

/// The conversations whose turns fail or wait for a reason other than their own earlier turns.
public struct ConversationFaults: Equatable, Sendable {
    /// What a turn waits for.
    public enum Resource: String, CaseIterable, Sendable {
        case database
        case worker
    }

    /// The conversations that the state knows to be lost, and the evicted ones whose last write lies in a gap.
    public var lost = 0
    /// Every conversation counts as lost, also those that only PostgreSQL has, unless its owner has accepted that.
    public var isRestoreUnaccepted = false
    /// A gap affects conversations whose tombstones were dropped, so `lost` does not include them.
    public var hasUncountedLosses = false
    /// The conversations that wait for PostgreSQL's copy.
    public var loading = 0
    /// The wall time at which the longest wait of a turn began. A resource that no turn waits for has no entry.
    public var waitingSince: [Resource: UInt64] = [:]

    public init() {}

    fileprivate mutating func addWait(for resource: Resource, since wall: UInt64) {
        waitingSince[resource] = min(wall, waitingSince[resource] ?? wall)
    }
}

extension ClusterState {
    /// Reads every conversation in the state.
    public func conversationFaults() -> ConversationFaults {
        let archive = conversationArchive
        var faults = ConversationFaults()
        faults.isRestoreUnaccepted = archive.restoreRevision > archive.acceptedRevision
        faults.hasUncountedLosses = tables.conversationBuckets.rows.contains {
            $0.value.record.lostRevision > archive.acceptedRevision
        }
        // A tentative load keeps the tombstone beside the record, so the two are counted by name.
        var lostTombstones = unacceptedLostTombstones
        for (_, row) in tables.conversations.rows where !row.record.hasErasure {
            let conversation = row.record
            if awaitsLoad(conversation) {
                faults.loading += 1
            } else {
                if isLost(conversation) { faults.lost += 1 }
                if !lostTombstones.isEmpty, conversation.hasTentative { lostTombstones.remove(conversation.digest) }
            }
            if let (resource, since) = wait(ofFirstTurnIn: conversation) { faults.addWait(for: resource, since: since) }
        }
        faults.lost += lostTombstones.count
        return faults
    }

    /// Whether this record still waits for `ConversationLoaded`.
    public func awaitsLoad(incarnation: UInt64) -> Bool {
        tables.conversations[NumberKey(incarnation)].map { !$0.hasErasure && awaitsLoad($0) } ?? false
    }

    private var unacceptedLostTombstones: Set<ConversationDigest> {
        let accepted = conversationArchive.acceptedRevision
        guard conversationArchive.gapRevision > accepted else { return [] }
        let digests = indexes.conversations.archive.lost.entries.map(\.subject)
        return Set(digests.filter { (tables.conversationTombstones[$0]?.lostRevision ?? 0) > accepted })
    }

    /// Only the first open turn can wait for a resource. The others wait for that turn.
    private func wait(ofFirstTurnIn conversation: ConversationRecord) -> (ConversationFaults.Resource, UInt64)? {
        guard conversation.openTurnCount > 0, let first = turn(conversation.openTurns[0], of: conversation),
            let task = first.task.flatMap({ tables.tasks[$0] })
        else { return nil }
        if awaitsLoad(conversation) { return (.database, first.createdWall) }
        if task.isRestoring { return (.database, task.updatedWall) }
        let offered = task.jobs.first { !$0.hasLease && $0.resumeAt == 0 }
        return offered.map { (.worker, offeredWall(of: $0)) }
    }
}
