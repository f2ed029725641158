import Raft
import Synchronization

// Housekeeping expires requests and notices a lost majority. An idle node has neither to fear, so it does that less often.
// Heartbeats and election timeouts keep their times.
extension RaftLoop {
    /// The interval of housekeeping in the current state.
    var housekeepingMilliseconds: UInt64 {
        guard isIdle else { return limits.housekeepingMilliseconds }
        return isAlone ? limits.soleHousekeepingMilliseconds : limits.idleHousekeepingMilliseconds
    }

    /// When the loop must run even without an event.
    var nextMoment: MonotonicTime {
        let interval = housekeepingMilliseconds
        status.housekeepingMilliseconds.store(interval, ordering: .relaxed)
        let nextHousekeeping = lastHousekeeping.nextMultiple(ofMilliseconds: interval)
        // A node that has halted has no other timers, and the heartbeats of a sole member have no receiver.
        guard halted == nil, !(isAlone && isIdle) else { return nextHousekeeping }
        return min(nextHousekeeping, moment(of: raft.nextDeadline), gatheringEnd ?? nextHousekeeping)
    }

    private var isAlone: Bool { raft.standing.role == .leader && raft.peers.isEmpty }

    private var isIdle: Bool {
        lastActivity.adding(milliseconds: limits.idleAfterMilliseconds) <= lastHousekeeping
            && raft.standing.leader != nil && majorityLostAt == nil && raft.appliedIndex == raft.lastLog.index
    }
}

extension LoopEvent {
    /// False for the events that an idle cluster has too. Replicated entries count when they are persisted.
    var isActivity: Bool {
        switch self {
        case .frame, .ping: false
        case .link, .persisted, .applied, .proposals, .readsWaiting, .snapshotSaved, .snapshotReceived,
            .snapshotInstalled, .snapshotSent, .transferLeadership, .changeMembership, .halt, .space:
            true
        }
    }
}
