import Raft
import SwiftProtobuf

/// Follows the wall time of the entries (`design/clocks.md`).
extension ClusterState {
    var tracksClock: Bool { machineVersion >= Self.clockJumpsSince }
    var clockRecord: ClockRecord { tables.cluster[SingleKey()]?.clock ?? ClockRecord() }
    var stamps: Stamps { Stamps(cluster: position.now.microseconds, wall: position.wallTime) }

    /// The time of the last entry by a clock that runs through outages and ignores other jumps.
    var elapsedMicroseconds: UInt64 { position.wallTime &+ clockRecord.elapsedOffset }

    /// The sum of all backward jumps in the log, in microseconds.
    public var totalClockSetback: UInt64 { clockRecord.totalSetback }

    /// The reading at the last entry.
    public var clock: ClockReading { ClockReading(wall: position.wallTime, record: clockRecord) }

    /// The reading at a node's wall time, or at the last entry if that is later. It knows only the jumps in the log.
    public func clock(atWall wall: UInt64) -> ClockReading {
        ClockReading(wall: max(wall, position.wallTime), record: clockRecord)
    }

    /// The reading that an entry with these times would give. It includes a jump that is not in the log yet.
    public func clock(atWall wall: UInt64, clusterTime: ClusterTime) -> ClockReading {
        let now = Stamps(cluster: max(clusterTime, position.now).microseconds, wall: wall)
        guard tracksClock else { return ClockReading(wall: wall, record: initialClockRecord(at: now)) }
        var record = clockRecord
        _ = record.advance(from: stamps, to: now, inTerm: position.term.rawValue)
        return ClockReading(wall: wall, record: record)
    }

    /// Whether a leader with these times should propose `TimersDue`: for a timer, or to log what its clock has done.
    public func needsTimersDue(atWall wall: UInt64, clusterTime: ClusterTime) -> Bool {
        guard isCreated else { return false }
        if let due = nextTimer, due <= clusterTime { return true }
        let now = Stamps(cluster: max(clusterTime, position.now).microseconds, wall: wall)
        if now.jump(since: stamps) != nil { return true }
        return now.cluster - stamps.cluster >= ClockLimits.progressInterval && clockRecord.hasUnsettledJumps
    }

    /// Without a history of jumps, only cluster time is known to have passed.
    private func initialClockRecord(at now: Stamps) -> ClockRecord {
        var record = ClockRecord()
        record.term = position.term.rawValue
        let lead = now.wall.subtractingSaturated(now.cluster)
        if lead > ClockLimits.smallestJump { record.outages = [ClockJumpRecord(size: lead, at: now)] }
        let lag = now.cluster.subtractingSaturated(now.wall)
        if lag > ClockLimits.smallestJump { record.setbacks = [ClockJumpRecord(size: lag, at: now)] }
        return record
    }

    mutating func startTrackingClock() {
        guard tracksClock, tables.cluster[SingleKey()]?.hasClock == false else { return }
        let record = initialClockRecord(at: stamps)
        changeCluster { $0.clock = record }
    }

    mutating func trackClock(since previous: Stamps) {
        guard tracksClock else { return }
        var record = clockRecord
        guard record.advance(from: previous, to: stamps, inTerm: position.term.rawValue) else { return }
        let isSetback = record.totalSetback > totalClockSetback
        changeCluster { $0.clock = record }
        if isSetback { lowerRetentionCutoffs() }
    }

    /// What finishes after a setback would otherwise count as expired until the next `RetentionAdvanced`.
    private mutating func lowerRetentionCutoffs() {
        let tasks = min(tasksExpiredWall, clock.cutoff(days: settings.taskRetentionDays) ?? 0)
        let events = min(eventsExpiredWall, clock.cutoff(days: settings.eventRetentionDays) ?? 0)
        changeCluster {
            $0.tasksExpiredWall = tasks
            $0.eventsExpiredWall = events
        }
    }
}
