import SwiftProtobuf

/// Classifies the jumps of wall time, and matches them with their corrections (`design/clocks.md`).
extension ClockRecord {
    var hasUnsettledJumps: Bool { !(steps.isEmpty && outages.isEmpty && setbacks.isEmpty) }

    /// The longest outage that the unsettled setbacks may hide. A larger difference between a jump and its correction
    /// suggests that the clock is still wrong.
    var longestHiddenOutage: UInt64 { setbacks.filter(\.isBetweenTerms).total / 2 }

    /// Accounts for the next entry, and returns whether the record has changed.
    mutating func advance(from previous: Stamps, to now: Stamps, inTerm newTerm: UInt64) -> Bool {
        let isNewTerm = newTerm != term
        term = newTerm
        let settled = steps.settle(at: now) + outages.settle(at: now) + setbacks.settle(at: now)
        guard let jump = now.jump(since: previous) else { return isNewTerm || settled > 0 }

        var record = ClockJumpRecord(size: jump.magnitude, at: now)
        record.isBetweenTerms = isNewTerm
        if jump < 0 {
            setbacks.add(record)
            elapsedOffset &+= record.size
            totalSetback = totalSetback.addingSaturated(record.size)
            lastSetback = record
            clearLastAdvance()
        } else if isNewTerm {
            noteBackdating(endedBy: record)
            outages.add(record)
            if record.size >= ClockLimits.week { lastAdvance = record }
        } else {
            noteBackdating(endedBy: record)
            steps.add(record)
            lastAdvance = record
            elapsedOffset &-= record.size
        }
        cancelSteps(at: now)
        cancelOutages()
        return true
    }

    /// A setback between two terms appears smaller by the time that the cluster was down. So what it leaves of a step
    /// is that outage.
    private mutating func cancelSteps(at now: Stamps) {
        let longestOutage = longestHiddenOutage
        let before = steps
        let reverted = min(steps.total, setbacks.total)
        steps.revert(reverted)
        setbacks.revert(reverted)
        guard let rest = steps.last?.size, rest < before[steps.count - 1].size, rest <= longestOutage else { return }
        steps.removeLast()
        var outage = ClockJumpRecord(size: rest, at: now)
        outage.isBetweenTerms = true
        outages.add(outage)
        elapsedOffset &+= rest
    }

    /// A return to a time within the outages shows that they were shorter. A return to an earlier time does not.
    private mutating func cancelOutages() {
        guard setbacks.total <= outages.total.addingSaturated(ClockLimits.smallestJump) else { return }
        let excess = min(outages.total, setbacks.total)
        outages.revert(excess)
        setbacks.revert(excess)
        elapsedOffset &-= excess
    }

    private mutating func noteBackdating(endedBy jump: ClockJumpRecord) {
        guard let earliest = setbacks.map(\.seenWall).min() else { return }
        var range = BackdatedRange()
        range.fromWall = earliest
        range.untilWall = jump.seenWall.subtractingSaturated(jump.size.subtractingSaturated(setbacks.total))
        backdated.append(range)
        guard backdated.count > ClockLimits.backdatedRanges,
            let shortest = backdated.indices.min(by: { backdated[$0].length < backdated[$1].length })
        else { return }
        backdated.remove(at: shortest)
    }
}

extension BackdatedRange {
    fileprivate var length: UInt64 { untilWall.subtractingSaturated(fromWall) }
}

extension ClockJumpRecord {
    init(size: UInt64, at now: Stamps) {
        self.init()
        self.size = size
        seenAt = now.cluster
        seenWall = now.wall
    }
}

extension [ClockJumpRecord] {
    var total: UInt64 { reduce(0) { $0.addingSaturated($1.size) } }

    /// At the limit, the newest two are merged, so the older of them settles later.
    fileprivate mutating func add(_ jump: ClockJumpRecord) {
        var jump = jump
        if count >= ClockLimits.jumpsPerKind, let newest = popLast() {
            jump.size = jump.size.addingSaturated(newest.size)
            jump.seenWall = Swift.min(jump.seenWall, newest.seenWall)
            jump.isBetweenTerms = jump.isBetweenTerms && newest.isBetweenTerms
        }
        append(jump)
    }

    /// Removes the jumps that have held for long enough, and returns their number.
    fileprivate mutating func settle(at now: Stamps) -> Int {
        var settled = 0
        while let oldest = first, now.cluster >= oldest.seenAt.addingSaturated(ClockLimits.settlingTime) {
            removeFirst()
            settled += 1
        }
        return settled
    }

    /// Takes an amount off the newest jumps.
    fileprivate mutating func revert(_ amount: UInt64) {
        var left = amount
        while left > 0, var newest = popLast() {
            let part = Swift.min(left, newest.size)
            left -= part
            newest.size -= part
            if newest.size > ClockLimits.smallestJump { append(newest) }
        }
    }
}
