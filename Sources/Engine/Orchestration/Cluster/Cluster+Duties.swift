import ClusterState
import Raft
import RaftServer
import SwiftProtobuf
import Synchronization

// What a node does for the cluster on its own account: keep itself a member, report its state's hash, and, as the leader, create
// the cluster, fire timers, and declare nodes gone. Every command here is idempotent by its nature and repeated until the
// state shows its effect, so that none of it needs a memory.
extension Cluster {
    /// - Parameter onlyIfChanged: limits the pass to timers and failure detection if its inputs are those of the last one.
    func performDuties(onlyIfChanged: Bool = false) {
        guard let status = server.status else { return }
        if let halted = status.halted {
            tellOfDistrust(halted)
            return sessionGate.fail(.stopped(reason: halted.reason))
        }
        // Who waits for a session has proposed nothing yet.
        if status.hasLostMajority { sessionGate.fail(.cutOff) }
        sessionGate.expire(.now)
        contact.observe(status)
        let state = machine.state
        let hasChanged = pace.update(
            DutyPace.Inputs(
                applied: state.index, standing: status.standing, membership: status.membership,
                logTrouble: status.logTrouble, stalledThread: status.stalledThread))
        if onlyIfChanged, !hasChanged, state.clusterID != nil {
            guard status.standing.role == .leader else { return }
            fireTimers(status, state)
            return declareGone(status, state)
        }
        if let reason = reasonToEnd(status, state) { hooks.excluded(reason) }
        if addresses.update(own: identity.node, status.membership, state) { server.setPeers(addresses.current) }
        if status.standing.role == .leader {
            reportMembers(status)
            lead(status, state)
            leaveLead(status, state)
        }
        verifyFolder(state)
        tellWhetherToLeave(state)
        keepMembership(status, state)
    }

    /// Proposes unless the same was proposed a moment ago.
    /// - Parameter longestMilliseconds: of the waits, each twice the one before; nil if they are all the same.
    func repeatUntilSeen(
        _ duty: Duty, longestMilliseconds: UInt64? = nil, _ body: @autoclosure () -> Command.OneOf_Body
    ) {
        let mayPropose = pace.mayPropose(
            duty, interval: .milliseconds(configuration.limits.repeatMilliseconds),
            longest: longestMilliseconds.map { .milliseconds($0) })
        if mayPropose { proposeOnce(body()) }
    }

    private func keepMembership(_ status: ServerStatus, _ state: ClusterState) {
        guard state.clusterID != nil else { return }
        let record = state.node(identity.node)
        let reason = reasonToSuspend(status, state)
        let reasonInState = record?.status == .suspended ? record?.record.suspensionReason : nil
        let isTold = reason.map { UInt32($0.rawValue) } == reasonInState
        if isTold { pace.seen(.suspended) }
        if isWithdrawn {
            // Also for a run before this one, if that ended without a word.
            guard let record, record.status != .left else { return }
            return proposeLeft(record.id, record.record.bootID, .shutdown, status)
        }
        if let record, record.record.bootID == identity.boot.rawValue, record.status != .left {
            if let reason { return isTold ? () : suspend(reason) }
            if record.status == .available, record.record.slots == configuration.slots || isRolledBack { return }
        }
        // One that drains by request needs its session all the same: it becomes available, then suspended.
        guard !isDraining, !state.shallLeave(identity.node),
            state.members.isEmpty || state.member(identity.node) != nil
        else { return }
        // `previousBootLastSeenIndex` needs the first entry of the current term.
        guard state.term == status.standing.term else { return }
        repeatUntilSeen(
            .available,
            .nodeAvailable(
                .with {
                    $0.nodeID = identity.node.rawValue
                    $0.bootID = identity.boot.rawValue
                    $0.incarnation = identity.incarnation.rawValue
                    $0.name = configuration.name
                    // Tasks that may not start must not count this boot's end as their crash.
                    $0.slots = isRolledBack ? 0 : configuration.slots
                    $0.machineVersionMax = configuration.server.machineVersionMax
                    $0.peerAddress = "\(configuration.server.advertised ?? configuration.server.listen)"
                    $0.httpAddress = configuration.httpAddress
                    $0.softwareVersion = configuration.server.softwareVersion
                    $0.lastSeenIndex = previousBootLastSeenIndex(state)
                }))
    }

    /// After several nodes crash at once, the tasks of the first to restart may be assigned to another one's dead boot.
    /// This index keeps that from counting as a second crash of those tasks. 0 if unknown.
    private func previousBootLastSeenIndex(_ state: ClusterState) -> UInt64 {
        guard state.machineVersion >= ClusterState.restartIndexSince else { return 0 }
        let recovered = server.recoveredPosition
        guard state.term > recovered.term, state.termBegan > .zero else { return recovered.index.rawValue }
        // The new leader may have overwritten uncommitted entries at the end of the recovered log.
        return min(recovered.index.rawValue, state.termBegan.rawValue - 1)
    }

    /// Why this node shall get no new tasks; nil if it may.
    private func reasonToSuspend(_ status: ServerStatus, _ state: ClusterState) -> SuspensionReasonCode? {
        // A disk that takes nothing is what the others must know, whatever else is wanted of this node.
        if status.logTrouble?.isOfRoom == true { return .diskStall }
        if isDraining || state.shallDrain(identity.node) { return .drain }
        // What it has not written it does not apply: tasks that it was given would wait for its disk.
        if status.logTrouble == .stalled || status.stalledThread == .apply { return .lag }
        return shouldLeaveTasksToKeyHolders(in: state) ? .quarantine : nil
    }

    /// No new tasks for this node; what runs goes on. A node whose disk takes nothing may not see for hours that it was heard.
    private func suspend(_ reason: SuspensionReasonCode) {
        repeatUntilSeen(
            .suspended, longestMilliseconds: configuration.limits.suspensionRepeatMilliseconds,
            .nodeSuspended(
                .with {
                    $0.nodeID = identity.node.rawValue
                    $0.bootID = identity.boot.rawValue
                    $0.reasonCode = reason
                }))
    }

    private func proposeLeft(_ node: NodeID, _ boot: UInt64, _ cause: DepartureCode, _ status: ServerStatus) {
        repeatUntilSeen(
            .left(node),
            .nodeLeft(
                .with {
                    $0.nodeID = node.rawValue
                    $0.bootID = boot
                    $0.proposerTerm = status.standing.term.rawValue
                    $0.departureCode = cause
                    if cause == .lost, machine.state.machineVersion >= ClusterState.silenceSince {
                        $0.leaderID = identity.node.rawValue
                    }
                    if cause == .lost { $0.lastSeenIndex = lastSeenIndex(of: node, status) }
                    if cause == .lost, machine.state.machineVersion >= ClusterState.confirmedRestartSince {
                        $0.appliedIndex = hashes.withLock { hashes in hashes.appliedIndex(of: node) }.rawValue
                    }
                }))
    }

    /// The last entry that the node can have applied: it has acknowledged it, and it is committed. A node that was not
    /// heard in this term, such as the previous leader, has seen nothing of it. 0 if unknown.
    private func lastSeenIndex(of node: NodeID, _ status: ServerStatus) -> UInt64 {
        let state = machine.state
        guard state.machineVersion >= ClusterState.promptStepsSince, state.term == status.standing.term,
            state.termBegan > .zero, let match = status.peers.first(where: { $0.id == node })?.match
        else { return 0 }
        return match == .zero ? state.termBegan.rawValue - 1 : min(match, status.commitIndex).rawValue
    }

    /// Proposes until the state shows that this node has left, or there is no hope of it.
    func leave() async {
        let limits = configuration.limits
        let deadline = ContinuousClock.now + .milliseconds(limits.leaveMilliseconds)
        while ContinuousClock.now < deadline, let status = server.status, status.halted == nil, !status.hasLostMajority
        {
            guard let record = machine.state.node(identity.node)?.record, record.bootID == identity.boot.rawValue,
                record.status != .left
            else { return }
            proposeLeft(identity.node, record.bootID, .shutdown, status)
            do {
                try await Task.sleep(for: .milliseconds(5))
            } catch {
                return
            }
        }
    }

    private func lead(_ status: ServerStatus, _ state: ClusterState) {
        guard state.clusterID != nil else {
            return repeatUntilSeen(
                .create,
                .clusterCreated(
                    .with {
                        $0.clusterID = configuration.server.clusterID
                        $0.generation = 1
                        $0.settings = configuration.settings
                        // Before the second version the command had no such field.
                        let version = beginningVersion(status)
                        $0.machineVersion = version == 1 ? 0 : version
                    }))
        }
        fireTimers(status, state)
        declareGone(status, state)
        raiseVersion(status, state)
        takeBackMembers(state)
        reconcileMembers(status, state)
    }

    private func fireTimers(_ status: ServerStatus, _ state: ClusterState) {
        let moment = status.clusterTimeNow
        let wall = server.clock.wallMicroseconds
        guard state.needsTimersDue(atWall: wall, clusterTime: ClusterTime(microseconds: moment)) else { return }
        // A timer of a rolled-back log would fail or wake a task that has finished since.
        guard reasonToHoldWork == nil else { return }
        // Until the last one has been applied another would only repeat it; then the rest follows at once.
        guard
            pace.mayFire(appliedThrough: state.index, interval: .milliseconds(configuration.limits.repeatMilliseconds))
        else { return }
        proposeOnce(.timersDue(.with { $0.timeMicroseconds = moment }))
    }

    /// A node is gone after an interval without contact, or when nothing listens any more where it was. A new leader, and
    /// one that had no turn for long, first gives everybody one whole interval of its own.
    private func declareGone(_ status: ServerStatus, _ state: ClusterState) {
        let interval = configuration.limits.detectionMilliseconds
        let watched = watch.look(
            at: .now - .milliseconds(status.millisecondsOld), pause: .milliseconds(interval / 2))
        // `lastSeenIndex` needs the first entry of the current term.
        guard state.term == status.standing.term else { return }
        let hadTime = watched >= .milliseconds(interval)
        let heard = status.peers.filter { $0.millisecondsSinceContact < interval }.map(\.id)
        let inContact = Set(heard).union([identity.node])
        for node in state.nodes where node.id != identity.node {
            switch node.status {
            case .left: continue
            case .available, .suspended: break
            }
            if let cause = departure(of: node.id, hadTime: hadTime, inContact: inContact, status, state) {
                proposeLeft(node.id, node.record.bootID, cause, status)
            }
        }
    }

    /// How the node is gone; nil if it is not.
    ///
    /// Silence is judged only while those that are heard are a quorum: otherwise the verdict could not be committed before
    /// the silent node is back, and would then take its tasks from a node that runs them.
    private func departure(
        of node: NodeID, hadTime: Bool, inContact: Set<NodeID>, _ status: ServerStatus, _ state: ClusterState
    ) -> DepartureCode? {
        guard let peer = status.peers.first(where: { $0.id == node }) else {
            // Of a former cluster, whose quorum was lost.
            return hadTime && !status.membership.members.contains(node) ? .lost : nil
        }
        if watch.hasRefused(node) && !peer.isReachable { return .lost }
        guard hadTime, !inContact.contains(node), status.membership.isQuorum(inContact.contains) else { return nil }
        // It may be paused or cut off: what ran there has not killed it.
        return state.machineVersion >= ClusterState.silenceSince ? .silent : .lost
    }
}

/// What a node may have proposed a moment ago.
enum Duty: Hashable, Sendable {
    case create
    case available
    case suspended
    case left(NodeID)
    case takeBack(NodeID)
    case raiseVersion
    case foundMembers
    case changeMembership
    case verifyFolder
    case handOverLeadership
}
