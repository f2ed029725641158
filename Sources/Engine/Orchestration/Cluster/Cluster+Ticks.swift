import ClusterState
import Raft
import RaftServer
import Threads

extension Cluster {
    /// One turn of the thread `amas-member`. An applied entry, a new standing and a changed link end an idle wait.
    func tick(_ number: UInt64) -> Ticker.Next {
        let limits = configuration.limits
        let wasIdle = isIdle
        func isDue(every milliseconds: UInt64) -> Bool {
            wasIdle || number.isMultiple(of: max(1, milliseconds / limits.dutyMilliseconds))
        }
        performDuties(onlyIfChanged: !isDue(every: limits.idleDutyMilliseconds))
        if isDue(every: limits.hashReportMilliseconds) { reportHash() }
        if isDue(every: PendingCosts.saveIntervalMilliseconds) { pendingCosts.saveOverdue() }
        guard wasIdle, isIdle else { return .after(milliseconds: limits.dutyMilliseconds) }
        return .idle(milliseconds: limits.idleTickMilliseconds)
    }

    /// Whether nothing has changed for a while, and nothing can become due during an idle wait.
    private var isIdle: Bool {
        let limits = configuration.limits
        guard pace.isUnchanged(for: .milliseconds(limits.idleAfterMilliseconds)), let status = server.status,
            status.standing.leader != nil
        else { return false }
        let state = machine.state
        guard machine.hasRecovered(state), confirmedIndex == state.index else { return false }
        guard status.standing.role == .leader else { return true }
        let horizon = status.clusterTimeNow + 2 * limits.idleTickMilliseconds * 1000
        if let due = state.nextTimer, due <= ClusterTime(microseconds: horizon) { return false }
        return status.peers.allSatisfy { $0.isReachable && $0.millisecondsSinceContact < limits.idleTickMilliseconds }
    }
}

extension ServerStatus {
    /// The leader's clock in microseconds. An idle server publishes its status only a few times a second.
    var clusterTimeNow: UInt64 { clusterTimeMicroseconds + millisecondsOld * 1000 }
}
