import ClusterState
import SwiftProtobuf

/// A wrong time in the log deletes nothing, and leaves no lasting effect on limits and durations.
enum ClockSafety {
    static let principal = "spender"
    static let tasks = (0..<4).compactMap { TaskKey(tenant: "default", id: "deadline-\($0)") }
    static let deadlineMilliseconds: UInt64 = 3_000
    /// Longer than a run, and shorter than the jumps of hours and more.
    private static let margin: UInt64 = 1_800_000_000

    static func check(_ state: ClusterState, after applied: Applied, in world: World) throws(Violation) {
        let clock = state.clock(atWall: state.wallTimeMicroseconds, clusterTime: state.now)
        if clock.unsettledJump != 0 { world.marks.hit(.clockJumpLogged) }
        let cutoff = clock.cutoff(age: margin)
        guard cutoff <= world.wallTime else {
            throw Violation("NoEarlyDeletion", "the cutoff is \(cutoff) at the true time \(world.wallTime)")
        }
        // Other outcomes may belong to entries that ran no command.
        guard case .done(count: 1...) = applied.outcome, !applied.isDuplicate else { return }
        // Wall times can be compared only as long as the log has no jump but outages.
        guard state.totalClockSetback == 0, clock.unsettledJump == 0 else { return }
        for task in tasks.compactMap({ state.task($0) }) where !task.status.isTerminal {
            // The sum leaves out a setback from before version 13, so such a task's age is taken in cluster time.
            let isBackdated = clock.lifetimeStart(of: task.record.createdWall) != task.record.createdWall
            let start = isBackdated ? task.record.createdAt : task.record.createdWall
            let now = isBackdated ? state.now.microseconds : clock.wall
            guard now < start + deadlineMilliseconds * 1_000 else {
                throw Violation("DeadlinePasses", "\(task.key.id) is unfinished after its deadline")
            }
        }
    }

    /// What is still wrong although all clocks are right again.
    static func violation(afterCorrection state: ClusterState, in world: World) -> Violation? {
        guard state.wallTimeMicroseconds + margin >= world.wallTime,
            state.wallTimeMicroseconds <= world.wallTime + margin
        else { return Violation("ClockRecovery", "the log stays at the wall time \(state.wallTimeMicroseconds)") }
        if let task = tasks.first(where: { state.task($0)?.status.isTerminal == false }) {
            return Violation("ClockRecovery", "\(task.id) does not reach its deadline")
        }
        // A run lies within one day.
        guard let spending = state.spending(tenant: "default", principal: principal) else { return nil }
        let today = spending.microUSD(on: WallDay(containing: state.clock(atWall: world.wallTime).latest))
        guard today != spending.totalMicroUsd else { return nil }
        return Violation("ClockRecovery", "the daily limit counts \(today) of \(spending.totalMicroUsd) spent")
    }
}
