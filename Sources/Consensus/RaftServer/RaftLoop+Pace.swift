import Raft
import Synchronization

// Housekeeping expires requests and notices a lost majority. An idle node has neither to fear, so it does that less often.
// An idle leader sends its heartbeats with it. Election timeouts keep their times, so failover is no slower.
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
        // A node that has halted has no other timers.
        guard halted == nil else { return nextHousekeeping }
        let nextTimer = ticksWithHousekeeping ? nextHousekeeping : moment(of: raft.nextDeadline)
        return min(nextHousekeeping, nextTimer, gatheringEnd ?? nextHousekeeping)
    }

    /// Whether Raft's timers wait for the next housekeeping. The heartbeats of a sole member have no receiver.
    var ticksWithHousekeeping: Bool {
        guard raft.standing.role == .leader, isIdle else { return false }
        return isAlone || limits.allowsIdleHeartbeats(with: raft.settings)
    }

    private var isAlone: Bool { raft.standing.role == .leader && raft.peers.isEmpty }

    private var isIdle: Bool {
        lastActivity.adding(milliseconds: limits.idleAfterMilliseconds) <= lastHousekeeping
            && raft.standing.leader != nil && majorityLostAt == nil && raft.appliedIndex == raft.lastLog.index
    }
}

extension ServerLimits {
    /// Whether three of an idle leader's longest gaps between heartbeats fit into the election timeout. A heartbeat
    /// that is not yet due at one housekeeping waits for the next.
    func allowsIdleHeartbeats(with settings: RaftSettings) -> Bool {
        3 * (settings.heartbeatMilliseconds + idleHousekeepingMilliseconds) <= settings.electionMilliseconds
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
