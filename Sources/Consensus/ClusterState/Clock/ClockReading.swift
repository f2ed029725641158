import SwiftProtobuf

/// A wall time, and what the time would be if its unsettled jumps were wrong. All values are microseconds.
public struct ClockReading: Sendable {
    private static let day: UInt64 = 86_400_000_000

    public let wall: UInt64
    let record: ClockRecord

    /// The time without unsettled forward jumps. Data is deleted by this time.
    public var settled: UInt64 {
        wall.subtractingSaturated(record.steps.total).subtractingSaturated(record.outages.total)
    }

    /// The time without unsettled backward jumps. Lifetimes start at this time.
    public var latest: UInt64 { wall.addingSaturated(record.setbacks.total) }

    /// The time without unsettled jumps in either direction, except for outages.
    public var steady: UInt64 { latest.subtractingSaturated(record.steps.total) }

    /// The sum of the unsettled jumps that no outage explains. It is negative if the clock was set back.
    public var unsettledJump: Int64 { Int64(clamping: wall) - Int64(clamping: steady) }

    /// Data with an earlier timestamp is older than `age`, even if it was written while the clock was behind.
    public func cutoff(age: UInt64) -> UInt64 {
        var cutoff = settled.subtractingSaturated(age)
        while let range = record.backdated.first(where: { $0.fromWall < cutoff && cutoff < $0.untilWall }) {
            cutoff = range.fromWall
        }
        return cutoff
    }

    /// The cutoff for a retention period. Nil if the period is 0, which keeps everything.
    public func cutoff(days: UInt32) -> UInt64? {
        days == 0 ? nil : cutoff(age: UInt64(min(days, 1_000_000)) * Self.day)
    }

    /// The same for data that stores its expiry: its timestamp plus a lifetime of so many days.
    public func expiryCutoff(days: UInt32) -> UInt64 {
        let lifetime = UInt64(min(days, 1_000_000)) * Self.day
        return min(settled, cutoff(age: lifetime).addingSaturated(lifetime))
    }
}
