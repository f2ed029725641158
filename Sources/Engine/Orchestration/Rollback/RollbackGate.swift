import ClusterState
import Raft
import RaftServer
import Storage
import Synchronization

/// How far this process has come with comparing the log and PostgreSQL.
final class RollbackGate: Sendable {
    enum Phase: Equatable, Sendable {
        /// The node has no PostgreSQL.
        case unused
        /// Work and all use of PostgreSQL wait.
        case checking
        /// Work runs, as in any outage, but PostgreSQL is not used.
        case unreachable(reason: String)
        case passed
    }

    /// How often those who wait for the first check look at it.
    static let pollInterval = Duration.milliseconds(10)
    /// How long a request waits for the first check.
    private static let timeout = Duration.seconds(5)

    private let current = Mutex(Phase.unused)

    var phase: Phase {
        get { current.withLock { $0 } }
        set { current.withLock { $0 = newValue } }
    }

    /// Returns once the first check has a result, the time has passed, or the task is cancelled.
    func wait(unless isDecided: () -> Bool) async {
        guard phase == .checking else { return }
        let deadline = ContinuousClock.now + Self.timeout
        while phase == .checking, !isDecided(), ContinuousClock.now < deadline {
            guard (try? await Task.sleep(for: Self.pollInterval)) != nil else { return }
        }
    }
}

extension Cluster {
    public static let rollbackReason = """
        the data directories are older than PostgreSQL, as after restoring volume snapshots, so the cluster starts no \
        work and writes nothing to PostgreSQL; put the current directories back, or run `amas cluster accept-rollback`
        """
    static let checkingReason = "the node is comparing its log with PostgreSQL"
    /// How often a duty looks whether a rollback has been accepted.
    private static let rollbackPollInterval = Duration.milliseconds(250)

    /// Whether PostgreSQL has a later history than the log, and no operator has accepted that.
    public var isRolledBack: Bool { RollbackRecord(in: state)?.stopsWork == true }

    /// Why this node starts no work; nil if it may.
    var reasonToHoldWork: String? {
        if isRolledBack { return Self.rollbackReason }
        return rollbackGate.phase == .checking ? Self.checkingReason : nil
    }

    /// Why this node does not use PostgreSQL; nil if it may.
    public var reasonToAvoidDatabase: String? {
        let record = RollbackRecord(in: state)
        if record?.stopsWork == true { return Self.rollbackReason }
        switch rollbackGate.phase {
        case .checking: return Self.checkingReason
        case .unreachable(let reason): return reason
        case .unused, .passed:
            // The record promises that nothing is written while it exists.
            return record == nil || record?.status == .accepted ? nil : Self.checkingReason
        }
    }

    /// Like `reasonToAvoidDatabase`, but waits for the first check.
    public func admitToDatabase() async -> String? {
        guard !RollbackCheck.isExempt else { return nil }
        await rollbackGate.wait(unless: { isRolledBack })
        return reasonToAvoidDatabase
    }

    /// Waits for the first check, and throws unless the node may start work.
    func requireWorkIsAllowed() async throws(RequestError) {
        await rollbackGate.wait(unless: { isRolledBack })
        if isRolledBack { throw .rolledBack(reason: Self.rollbackReason) }
        if rollbackGate.phase == .checking { throw .cutOff }
    }

    public var dutyDelay: Duration? {
        if isRolledBack { return Self.rollbackPollInterval }
        let phase = rollbackGate.phase
        guard phase != .unused else { return nil }
        // Until a leader has applied an entry of its own term, it may not have its predecessor's record.
        return phase == .checking || state.term < standing.term ? RollbackGate.pollInterval : nil
    }
}

extension Command.OneOf_Body {
    /// Whether it accepts a task, or can give a worker a step.
    var startsWork: Bool {
        if case .jobsClaimed = self { return true }
        if case .commandsBatched = self { return true }
        return bringsWork
    }
}
