import SwiftProtobuf

/// Most due times of documents are delays, such as a backoff. They move with the clock when it is set back.
extension DocumentRecord {
    /// Whether a user named the due time, so that it stays where it is.
    private var hasFixedDueTime: Bool {
        Bytes.equal(queue, DocumentName.start) || Bytes.equal(queue, DocumentName.schedules)
    }

    /// Orders a queue without changing when the clock is set back.
    var queueOrder: UInt64 { hasFixedDueTime ? dueWall : dueWall.addingSaturated(totalSetback) }

    /// The record with its due time by the current clock.
    func adjusted(toTotalSetback current: UInt64) -> DocumentRecord {
        guard current > totalSetback, !hasFixedDueTime else { return self }
        var record = self
        record.dueWall = dueWall.subtractingSaturated(current - totalSetback)
        return record
    }
}

extension ClockRecord {
    /// The value of `totalSetback` when a due time was computed. A command in flight may predate the last setback.
    func totalSetback(forDueWall due: UInt64, at now: Stamps) -> UInt64 {
        let isRecent = now.cluster <= lastSetback.seenAt.addingSaturated(ClockLimits.lateProposalWindow)
        let isCloserToOldTime = due >= now.wall.addingSaturated(lastSetback.size / 2)
        return isRecent && isCloserToOldTime ? totalSetback.subtractingSaturated(lastSetback.size) : totalSetback
    }
}
