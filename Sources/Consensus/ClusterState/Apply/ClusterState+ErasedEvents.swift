import Raft
import SwiftProtobuf

/// Events have the titles and summaries of their tasks. After a deletion, they leave the window within
/// `tombstone_milliseconds`, also if no newer events displace them.
extension ClusterState {
    /// The index of the last entry that has removed deleted content from the state. Older log entries and snapshots may
    /// still have that content.
    public var lastErasureIndex: UInt64 { erasureProgress.lastIndex }

    var nextEventErasure: ClusterTime? {
        let due = erasureProgress.eventsDueAt
        return due == 0 ? nil : ClusterTime(microseconds: due)
    }

    private var erasureProgress: ErasureProgress { tables.cluster[SingleKey()]?.erasure ?? ErasureProgress() }

    /// - Parameter hasEvents: whether a user has deleted a task. An expiry leaves the window as it is.
    mutating func noteErasure(hasEvents: Bool = false) {
        guard supportsChats else { return }
        var progress = erasureProgress
        progress.lastIndex = position.index.rawValue
        if hasEvents { progress.lastDeletionIndex = progress.lastIndex }
        scheduleEventErasure(&progress)
        if progress != erasureProgress { changeCluster { $0.erasure = progress } }
    }

    /// The window loses only its oldest events, so this removes all up to the deletion.
    mutating func eraseDueEvents() {
        guard let due = nextEventErasure, due <= position.now else { return }
        var progress = erasureProgress
        while let oldest = tables.events.firstKey, oldest.index.rawValue <= progress.eventsThrough {
            guard removeOldestEvent() else { return }
        }
        progress.lastIndex = position.index.rawValue
        progress.eventsDueAt = 0
        scheduleEventErasure(&progress)
        changeCluster { $0.erasure = progress }
    }

    /// A deletion waits for at most the pass that is scheduled already, and then for its own.
    private func scheduleEventErasure(_ progress: inout ErasureProgress) {
        guard progress.eventsDueAt == 0, progress.lastDeletionIndex > progress.eventsThrough else { return }
        progress.eventsThrough = progress.lastDeletionIndex
        progress.eventsDueAt =
            position.now.adding(milliseconds: max(1, settings.tombstoneMilliseconds / 2)).microseconds
    }
}
