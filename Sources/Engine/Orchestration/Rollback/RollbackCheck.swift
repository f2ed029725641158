import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
public import Telemetry
import Threads

/// Notices that the data directories were rolled back while PostgreSQL was not (`design/storage.md`).
///
/// Every node compares the two when it starts, and the leader goes on doing so. Until then, the node starts no work
/// unless PostgreSQL is unreachable, and does not use PostgreSQL.
public final class RollbackCheck: Sendable {
    private static let retryInterval = Duration.milliseconds(100)
    private static let interval = Duration.seconds(1)
    /// How long a follower waits for its leader's verdict.
    private static let leaderTimeout = Duration.seconds(2)

    private struct Progress {
        /// Whether this process has ever found the log consistent, and so may have written to PostgreSQL.
        var hasPassed = false
        /// Since when this follower has been waiting for its leader's verdict.
        var waitingSince: ContinuousClock.Instant?
        /// The last term in which this node, as the leader, has recorded an outage.
        var recordedTerm: UInt64?
    }

    @TaskLocal static var isExempt = false

    let cluster: Cluster
    let queries: RollbackQueries
    let logger: Logger

    /// The node holds its work from now on, so `run` must follow.
    public init(cluster: Cluster, queries: RollbackQueries, registry: MetricsRegistry, logger: Logger) {
        self.cluster = cluster
        self.queries = queries
        self.logger = logger
        cluster.rollbackGate.phase = .checking
        registry.gauge(
            "amas_rollback_detected",
            help: "1 while the cluster starts no work because its data directories are older than PostgreSQL.",
            sampledBy: { cluster.isRolledBack ? 1 : 0 })
    }

    /// Lets the body use PostgreSQL before the check has passed.
    public static func exempting<Value: Sendable>(
        _ body: () async throws(StorageError) -> Value
    ) async throws(StorageError) -> Value {
        try await $isExempt.withValue(true) { () async -> Result<Value, StorageError> in
            do throws(StorageError) {
                return .success(try await body())
            } catch {
                return .failure(error)
            }
        }.get()
    }

    /// Runs until it is cancelled.
    public func run() async {
        var progress = Progress()
        var wasRolledBack = false
        while !Task.isCancelled {
            let delay = await pass(&progress)
            let isRolledBack = cluster.hasRecovered && cluster.isRolledBack
            if isRolledBack, !wasRolledBack { logger.error("\(Cluster.rollbackReason)") }
            wasRolledBack = isRolledBack
            if delay > .zero { try? await Task.sleep(untilNextMultipleOf: delay) }
        }
    }

    /// - Returns: the time until the next pass.
    private func pass(_ progress: inout Progress) async -> Duration {
        let gate = cluster.rollbackGate
        let known = cluster.state
        guard known.clusterID != nil, cluster.standing.leader != nil else {
            return gate.phase == .checking ? RollbackGate.pollInterval : Self.retryInterval
        }
        guard known.machineVersion >= ClusterState.documentsSince else {
            progress.hasPassed = true
            gate.phase = .passed
            return Self.interval
        }
        if gate.phase == .passed, !cluster.isRolledBack {
            await removeRecord(in: known)
            guard cluster.leads else { return Self.interval }
        }
        let database: DatabaseProgress?
        do throws(StorageError) {
            let found = try await Self.exempting { () async throws(StorageError) in try await queries.progress() }
            // The projector reports a database of another cluster, and nothing is written to it.
            database = found?.cluster.clusterID == known.clusterID ? found : nil
        } catch {
            return await noteOutage(error, &progress)
        }
        if gate.phase == .passed, !cluster.isRolledBack, database?.newest ?? .zero <= cluster.state.revision {
            return Self.interval
        }
        // A lagging follower or a deposed leader gets the current state here, or nothing.
        guard let state = try? await cluster.read(.strong) else { return Self.retryInterval }
        let evidence = evidence(in: state, progress)
        let mayWait = progress.waitingSince.map { $0.duration(to: .now) < Self.leaderTimeout } ?? true
        switch evidence.verdict(on: database, mayWait: mayWait) {
        case .waitForLeader:
            progress.waitingSince = progress.waitingSince ?? .now
            return Self.retryInterval
        case .consistent:
            progress.waitingSince = nil
            guard evidence.record?.status != .accepting, await removeRecord(in: state) else {
                return Self.retryInterval
            }
            progress.hasPassed = true
            gate.phase = .passed
            return Self.interval
        case .rolledBack(let sharedThrough):
            gate.phase = .checking
            if evidence.record?.stopsWork == true {
                progress.waitingSince = nil
                return Self.interval
            }
            let record = RollbackRecord(
                .detected, sharedThrough: sharedThrough, generation: state.generation, term: evidence.term)
            await store(record, in: state)
            return Self.retryInterval
        }
    }

    /// Tasks must run while PostgreSQL is down, so the log grows. The leader first records where it stood.
    private func noteOutage(_ error: StorageError, _ progress: inout Progress) async -> Duration {
        guard cluster.rollbackGate.phase != .passed else { return Self.interval }
        guard cluster.hasRecovered else { return RollbackGate.pollInterval }
        // It does so once per term, because a member that has passed the check removes the record.
        while progress.recordedTerm != cluster.state.term.rawValue {
            let state = cluster.state
            guard let record = evidence(in: state, progress).recordForOutage else { break }
            guard await store(record, in: state) else { return Self.retryInterval }
            let isComplete = evidence(in: cluster.state, progress).recordForOutage == nil
            if isComplete { progress.recordedTerm = record.term }
        }
        cluster.rollbackGate.phase = .unreachable(reason: "\(error)")
        return Self.retryInterval
    }

    private func evidence(in state: ClusterState, _ progress: Progress) -> RollbackEvidence {
        let standing = cluster.standing
        let record = RollbackRecord(in: state)
        let began = state.termBegan
        return RollbackEvidence(
            revision: state.revision, term: state.term.rawValue, machineVersion: state.machineVersion,
            beforeTerm: began == .zero ? nil : Revision(generation: state.generation, index: began.previous),
            reported: max(state.projectedThrough, Revision(rawValue: state.conversationArchive.through)),
            record: record?.status == .accepted ? nil : record,
            isLeader: standing.role == .leader && standing.term == state.term,
            hasPassed: progress.hasPassed)
    }

    /// Removes any record but an accepted one, because the log is known to be consistent.
    /// - Returns: whether none is left.
    @discardableResult
    private func removeRecord(in state: ClusterState) async -> Bool {
        let isOpen = RollbackRecord(in: state).map { $0.status != .accepted } ?? RollbackRecord.isOutdated(in: state)
        return isOpen ? await store(nil, in: state) : true
    }

    /// - Returns: false if the proposal failed, or the record has changed since the state.
    @discardableResult
    private func store(_ record: RollbackRecord?, in state: ClusterState) async -> Bool {
        let command = RollbackRecord.command(storing: record, in: state)
        let outcome = try? await cluster.propose(.documentsChanged(command), tenant: RollbackRecord.tenant)
        guard case .done? = outcome else { return false }
        return true
    }
}
