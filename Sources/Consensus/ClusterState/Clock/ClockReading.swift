import SwiftProtobuf

/// A wall time, and what the time would be if its unsettled jumps were wrong. All values are microseconds.
public struct ClockReading: Sendable {
    private static let day: UInt64 = 86_400_000_000

    public let wall: UInt64
    let record: ClockRecord

    /// The time without unsettled forward jumps. Deletion never goes beyond it.
    public var settled: UInt64 {
        wall.subtractingSaturated(record.steps.total).subtractingSaturated(record.outages.total)
    }

    /// The time without unsettled backward jumps. Lifetimes start at this time.
    public var latest: UInt64 { wall.addingSaturated(record.setbacks.total) }

    /// The time without unsettled jumps in either direction, except for outages.
    public var steady: UInt64 { latest.subtractingSaturated(record.steps.total) }

    /// The time of the demand forecast. It also leaves out the whole weeks of unsettled outages, which keeps the weekly
    /// pattern in phase if they were real, and the history if they were not.
    public var forecastTime: UInt64 {
        record.outages.filter(\.isBetweenTerms).reduce(steady) { time, outage in
            time.subtractingSaturated(outage.size - outage.size % ClockLimits.week)
        }
    }

    /// The sum of the unsettled jumps that no outage explains. It is negative if the clock was set back.
    public var unsettledJump: Int64 { Int64(clamping: wall) - Int64(clamping: steady) }

    /// The settled time without the corrections that data of this age has seen.
    private func deletionTime(age: UInt64) -> UInt64 {
        record.corrections.reversed().reduce(settled) { time, correction in
            time.subtractingSaturated(age) < correction.seenWall ? time.subtractingSaturated(correction.size) : time
        }
    }

    /// Data with an earlier stored expiry has had its whole lifetime, even if it was written while the clock was behind.
    public func expiryCutoff(longestLifetime: Duration) -> UInt64 {
        deletionTime(age: UInt64(UInt32(clamping: longestLifetime.components.seconds)) * 1_000_000)
    }

    /// Data with an earlier timestamp is older than `age`, even if it was written while the clock was behind.
    public func cutoff(age: UInt64) -> UInt64 {
        var cutoff = deletionTime(age: age).subtractingSaturated(age)
        while let range = record.backdated.first(where: { $0.fromWall < cutoff && cutoff < $0.untilWall }) {
            cutoff = range.fromWall
        }
        return cutoff
    }

    /// The cutoff for a retention period. Nil if the period is 0, which keeps everything.
    public func cutoff(days: UInt32) -> UInt64? {
        days == 0 ? nil : cutoff(age: UInt64(min(days, 1_000_000)) * Self.day)
    }

    /// The latest time that a timestamp may stand for, given that the clock may have been behind.
    public func lifetimeStart(of timestamp: UInt64) -> UInt64 {
        var start = timestamp
        while let range = record.backdated.first(where: { $0.fromWall <= start && start < $0.untilWall }) {
            start = range.untilWall
        }
        return record.setbacks.contains { $0.seenWall <= start } ? max(start, latest) : start
    }

    /// The time since a timestamp, without the last jump if that came in between.
    func age(of timestamp: UInt64) -> UInt64 {
        if timestamp > wall {
            let shifted = timestamp.subtractingSaturated(record.lastSetback.size)
            return shifted <= record.lastSetback.seenWall ? wall.subtractingSaturated(shifted) : 0
        }
        let shifted = timestamp.addingSaturated(record.lastAdvance.size)
        return wall.subtractingSaturated(shifted <= record.lastAdvance.seenWall ? shifted : timestamp)
    }
}
