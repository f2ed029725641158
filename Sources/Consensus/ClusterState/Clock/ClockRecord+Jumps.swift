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
        let hasSettled = settle(at: now)
        guard let jump = now.jump(since: previous) else {
            if hasSettled { rewindCorrections(to: now) }
            return isNewTerm || hasSettled
        }

        var record = ClockJumpRecord(size: jump.magnitude, at: now)
        record.isBetweenTerms = isNewTerm
        if jump < 0 {
            setbacks.add(record, mergingWall: min)
            elapsedOffset &+= record.size
            totalSetback = totalSetback.addingSaturated(record.size)
            lastSetback = record
            clearLastAdvance()
        } else if isNewTerm {
            noteBackdating(endedBy: record)
            outages.add(record, mergingWall: max)
            if record.size >= ClockLimits.week { lastAdvance = record }
        } else {
            noteBackdating(endedBy: record)
            steps.add(record, mergingWall: max)
            lastAdvance = record
            elapsedOffset &-= record.size
        }
        cancelSteps(at: now)
        cancelOutages()
        rewindCorrections(to: now)
        return true
    }

    /// Returns whether any jump has settled. No time passed in a step. Once the clock has gone back, an outage may
    /// contain its correction, whose size is unknown.
    private mutating func settle(at now: Stamps) -> Bool {
        let settledSteps = steps.settle(at: now)
        let settledOutages = outages.settle(at: now)
        let settledSetbacks = setbacks.settle(at: now)
        if settledSteps.isEmpty, settledOutages.isEmpty { return !settledSetbacks.isEmpty }
        let doubtful = settledOutages.filter { totalSetback > 0 || $0.size > ClockLimits.longestPlausibleOutage }
        for jump in (settledSteps + doubtful).sorted(by: { $0.seenAt < $1.seenAt }) { addCorrection(jump) }
        return true
    }

    /// At the limit, the smallest correction joins the next one, which only delays deletion.
    private mutating func addCorrection(_ jump: ClockJumpRecord) {
        corrections.append(jump)
        guard corrections.count > ClockLimits.jumpsPerKind,
            let smallest = corrections.indices.dropLast().min(by: { corrections[$0].size < corrections[$1].size })
        else { return }
        let removed = corrections.remove(at: smallest)
        corrections[smallest].size = corrections[smallest].size.addingSaturated(removed.size)
    }

    /// A correction that lies in the future after a setback would delay deletion until the clock is there again.
    private mutating func rewindCorrections(to now: Stamps) {
        let latest = now.wall.addingSaturated(setbacks.total)
        for index in corrections.indices where corrections[index].seenWall > latest {
            corrections[index].seenWall = latest
        }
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
        outages.add(outage, mergingWall: max)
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
    fileprivate mutating func add(_ jump: ClockJumpRecord, mergingWall merge: (UInt64, UInt64) -> UInt64) {
        var jump = jump
        if count >= ClockLimits.jumpsPerKind, let newest = popLast() {
            jump.size = jump.size.addingSaturated(newest.size)
            jump.seenWall = merge(jump.seenWall, newest.seenWall)
            jump.isBetweenTerms = jump.isBetweenTerms && newest.isBetweenTerms
        }
        append(jump)
    }

    /// Removes the jumps that have held for long enough, and returns them.
    fileprivate mutating func settle(at now: Stamps) -> [ClockJumpRecord] {
        var settled: [ClockJumpRecord] = []
        while let oldest = first, now.cluster >= oldest.seenAt.addingSaturated(ClockLimits.settlingTime) {
            settled.append(removeFirst())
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
