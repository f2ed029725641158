import ClusterState
import Orchestration
import SwiftProtobuf

/// Keeps a schedule firing when the clock is set back (`design/clocks.md`).
extension Schedule {
    /// Where a schedule stood before a setback that may itself be the fault.
    struct Bookmark: Codable, Sendable {
        var leftWall: Wall
        var nextWall: Wall
    }

    /// A cron schedule waits out a setback up to this size, so that it repeats no instant.
    private static let longestAwaitedSetback: Wall = 3_600 * .second

    /// Moves a next instant that is too far ahead, and returns whether it did.
    fileprivate mutating func rewind(to clock: ClockReading) -> Bool {
        guard let stored = nextWall, let timing = try? timing() else { return false }
        let setback = clock.latest - clock.wall
        var now = clock.wall
        if case .cron = timing, setback <= Self.longestAwaitedSetback + ClockLimits.smallestJump { now = clock.latest }
        guard let expected = timing.next(after: now + ClockLimits.smallestJump), stored > expected else { return false }
        if setback > 0, bookmark == nil, let upcoming = timing.next(after: clock.latest) {
            bookmark = Bookmark(leftWall: clock.latest, nextWall: min(stored, upcoming))
        }
        nextWall = timing.next(after: now)
        isBuffered = false
        return true
    }

    /// Once the clock is back, skips the instants that were handled before the setback. Returns whether it did.
    mutating func returnToBookmark(at now: Wall) -> Bool {
        guard let mark = bookmark, now + ClockLimits.smallestJump >= mark.leftWall else { return false }
        bookmark = nil
        guard let instant = nextWall, instant < mark.leftWall else { return false }
        nextWall = mark.nextWall
        return true
    }
}

extension Automation {
    var scheduleRewinding: LeaderDuty {
        LeaderDuty(name: "rewind the schedules", wakesOn: { $0.totalClockSetback }, progress: UInt64(0)) { _, seen in
            let setback = log.state.totalClockSetback
            guard try await rewindSchedules() else { return .sleep(.seconds(1)) }
            guard seen != setback else { return .idle }
            seen = setback
            // One more pass finds what was in flight during the setback.
            return .after(.microseconds(ClockLimits.lateProposalWindow))
        }
    }

    /// Returns false if a schedule has changed meanwhile.
    private func rewindSchedules() async throws(AutomationError) -> Bool {
        var isComplete = true
        for document in Array(log.state.documents(tenant, in: Schedule.queue)) {
            guard var schedule = document.decoded(Schedule.self) else { continue }
            let clock = log.state.clock(atWall: now)
            // Earlier state machine versions log no setbacks, but the schedule's own times show one.
            let written = max(schedule.updatedWall, schedule.runs.first?.scheduledWall ?? 0)
            guard document.record.totalSetback != log.state.totalClockSetback || written > clock.wall,
                schedule.rewind(to: clock)
            else { continue }
            var transaction = Transaction()
            transaction.put(schedule.record, in: .schedule, schedule.id, if: .as(document))
            if try await !log.commit(transaction) { isComplete = false }
        }
        return isComplete
    }
}
