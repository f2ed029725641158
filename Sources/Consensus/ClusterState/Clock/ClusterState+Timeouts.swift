import SwiftProtobuf

/// Deadlines and timeouts, which pass during an outage although cluster time does not (`design/clocks.md`).
extension ClusterState {
    /// The clocks drift apart, so the cluster time of a timeout is estimated at most this far ahead.
    private static let timeoutHorizonMicroseconds: UInt64 = 60_000_000

    /// When the wait times out by the current wall clock.
    public func dueWall(of wait: WaitRecord) -> UInt64? {
        wait.hasCountdown ? dueWall(0, wait.countdown) : dueWall(wait.dueWall, nil)
    }

    public func dueWall(of suspension: Suspension) -> UInt64? {
        dueWall(suspension.dueWall, suspension.hasCountdown ? suspension.countdown : nil)
    }

    public func dueWall(of approval: ApprovalRecord) -> UInt64? {
        dueWall(approval.dueWall, approval.hasCountdown ? approval.countdown : nil)
    }

    /// The task's deadline by the current wall clock.
    public func deadlineWall(of task: TaskRecord) -> UInt64? {
        guard task.deadlineAt != 0 else { return nil }
        let latest = wall(atClusterTime: task.deadlineAt)
        return task.deadlineElapsed == 0 ? latest : min(latest, wall(atElapsed: task.deadlineElapsed))
    }

    /// An earlier outage that is still hidden must not shorten the duration, so its limit in cluster time ends it then.
    func elapsed(after milliseconds: UInt64) -> UInt64 {
        let start = elapsedMicroseconds.addingSaturated(clockRecord.longestHiddenOutage)
        return ClusterTime(microseconds: start).adding(milliseconds: milliseconds).microseconds
    }

    func countdown(milliseconds: UInt64) -> Countdown {
        var countdown = Countdown()
        countdown.dueElapsed = elapsed(after: milliseconds)
        // Cluster time may run 1% fast, which must not end the duration early.
        let slewed = milliseconds.addingSaturated((milliseconds + 99) / 100)
        countdown.latestAt = position.now.adding(milliseconds: slewed).microseconds
        return countdown
    }

    /// The task whose wait or approval request times out first.
    var firstTimeout: (wall: UInt64, task: TaskKey)? {
        var first: (wall: UInt64, task: TaskKey)?
        func consider(_ wall: UInt64, _ task: TaskKey) {
            if let earliest = first?.wall, earliest <= wall { return }
            first = (wall, task)
        }
        if let next = indexes.waits.timeouts.first { consider(next.key, next.task) }
        if let next = indexes.waits.countdowns.first { consider(wall(atElapsed: next.key), next.task) }
        if let next = indexes.waits.countdownLimits.first { consider(wall(atClusterTime: next.key), next.task) }
        return first
    }

    /// A task that is still unfinished after its deadline.
    var firstOverdueTask: TaskKey? {
        guard let next = indexes.waits.deadlines.first, next.key <= elapsedMicroseconds else { return nil }
        return next.task
    }

    var nextTimeout: ClusterTime? {
        let deadline = indexes.waits.deadlines.first.map { wall(atElapsed: $0.key) }
        guard let due = [firstTimeout?.wall, deadline].compactMap({ $0 }).min() else { return nil }
        let left = min(due.subtractingSaturated(position.wallTime), Self.timeoutHorizonMicroseconds)
        return position.now.adding(milliseconds: (left + 999) / 1_000)
    }

    private func dueWall(_ fixed: UInt64, _ countdown: Countdown?) -> UInt64? {
        guard let countdown else { return fixed == 0 ? nil : fixed }
        let end = min(wall(atElapsed: countdown.dueElapsed), wall(atClusterTime: countdown.latestAt))
        return fixed == 0 ? end : min(fixed, end)
    }

    private func wall(atElapsed time: UInt64) -> UInt64 { wall(at: time, onClockAt: elapsedMicroseconds) }
    private func wall(atClusterTime time: UInt64) -> UInt64 { wall(at: time, onClockAt: position.now.microseconds) }

    private func wall(at time: UInt64, onClockAt now: UInt64) -> UInt64 {
        time >= now ? position.wallTime.addingSaturated(time - now) : position.wallTime.subtractingSaturated(now - time)
    }
}

extension Suspension {
    mutating func addTimeout(of wait: WaitRecord) {
        if !wait.hasCountdown {
            dueWall = [dueWall, wait.dueWall].filter { $0 != 0 }.min() ?? 0
        } else if hasCountdown {
            countdown.dueElapsed = min(countdown.dueElapsed, wait.countdown.dueElapsed)
            countdown.latestAt = min(countdown.latestAt, wait.countdown.latestAt)
        } else {
            countdown = wait.countdown
        }
    }
}
