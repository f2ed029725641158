import ClusterState
public import Logging
import Raft
import RaftServer
public import Storage
import SwiftProtobuf
import Synchronization

/// Writes what the log has decided to PostgreSQL, on the leader, in log order, as long as it leads.
///
/// The outbox in the replicated state is the queue: what PostgreSQL has committed is proposed as `Persisted` and leaves it. So a
/// projector may die anywhere, be doubled for a moment, or find the database gone for an hour, and nothing is lost or written
/// over something newer. It goes no further than what a quorum is known to agree on.
public final class Projector: Sendable {
    /// What the projector is doing, for health and metrics.
    public enum Condition: Equatable, Sendable {
        /// Another node leads.
        case idle
        case writing
        /// PostgreSQL cannot be written to; tried again by itself.
        case waiting(reason: String)
        /// PostgreSQL belongs to others, or is newer than this node: an operator must look.
        case refused(reason: String)
    }

    public struct Limits: Sendable {
        public var firstPause = Duration.milliseconds(100)
        public var longestPause = Duration.seconds(5)
        /// The time between passes while entries wait for the confirmation of the state's hash, which brings no batch.
        public var idlePause = Duration.milliseconds(25)
        /// After a write that was no full batch: what happens to a task in a short time is written once.
        public var gatheringPause = Duration.milliseconds(200)
        /// A `Persisted` that has not shown after this is proposed again by writing again.
        public var confirmationPause = Duration.seconds(2)
        /// Until a search for stranded tasks is repeated.
        public var strandedPause = Duration.seconds(120)
        /// How often an idle projector checks that PostgreSQL has not gone back in time.
        public var verificationPause = Duration.seconds(1)
        public var batchTasks = 400
        /// Each batch of a pass but the first is prepared while the previous one is written.
        public var batchesPerPass = 8
        public var batchBytes: UInt64 = 4 << 20
        /// The most tasks that one line of the log names.
        public var namedTasks = 100

        public init() {}
    }

    private struct State {
        var condition = Condition.idle
        var losses = 0
        var loop: Task<Void, Never>?
    }

    /// What the projector knows of PostgreSQL. It is read again after a failure, and for each term, machine version
    /// and generation.
    private struct Cursor {
        let version: UInt32
        let identity: ClusterIdentity
        var watermark: Revision
        var mark: HistoryMark?
        var stored: HistoryMark?
        var verifiedAt = ContinuousClock.now
        /// What was written and is not yet seen to have left the outbox.
        var written: [TaskKey: (revision: Revision, at: ContinuousClock.Instant)] = [:]
        /// The confirmed index at the last pass.
        var settled = LogIndex.zero
        /// Waits for its confirmation: a state that has diverged would strand valid tasks.
        var uncompared: ClusterState?
        var comparisonAt: ContinuousClock.Instant?
        var hasCompared = false
    }

    private struct Progress {
        var cursor: Cursor?
        var backoff: Duration
    }

    /// The result of one pass that did not fail.
    private enum Step {
        /// PostgreSQL was not contacted.
        case waited(LeaderDuty.Next)
        case succeeded(LeaderDuty.Next)
        case cursorOutdated
    }

    private let cluster: Cluster
    private let projection: TaskProjection
    private let prepare: @Sendable (_ machineVersion: UInt32) async throws(StorageError) -> Void
    private let limits: Limits
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameter prepare: brings the schema up to what a cluster of this machine version uses; called before the first write,
    ///   after every failure, and when the version has risen.
    public init(
        cluster: Cluster, projection: TaskProjection,
        prepare: @escaping @Sendable (_ machineVersion: UInt32) async throws(StorageError) -> Void,
        limits: Limits = Limits(), logger: Logger
    ) {
        self.cluster = cluster
        self.projection = projection
        self.prepare = prepare
        self.limits = limits
        self.logger = logger
    }

    public func start() {
        let loop = Task { await duty.run(on: cluster, logger: logger) }
        state.withLock { $0.loop = loop }
    }

    /// Ends after the write that is under way.
    public func stop() async {
        let loop = state.withLock { $0.loop }
        loop?.cancel()
        await loop?.value
    }

    public var condition: Condition { state.withLock { $0.condition } }

    /// How often PostgreSQL was found without tasks or audit records that cannot be written again.
    public var losses: Int { state.withLock { $0.losses } }

    private func become(_ condition: Condition) {
        let before = state.withLock { state in
            defer { state.condition = condition }
            return state.condition
        }
        guard before != condition else { return }
        switch condition {
        case .idle, .writing: logger.info("projector", metadata: ["state": "\(condition)"])
        case .waiting(let reason):
            logger.warning("cannot write to PostgreSQL; it will catch up later", metadata: ["reason": "\(reason)"])
        case .refused(let reason):
            logger.error(
                "not writing to PostgreSQL: the database does not match this cluster", metadata: ["reason": "\(reason)"]
            )
        }
    }

    private var duty: LeaderDuty {
        var duty = LeaderDuty(
            name: "write tasks to PostgreSQL", wakesOn: { $0.index },
            timing: LeaderDuty.Timing(minimumInterval: limits.idlePause), progress: Progress(backoff: limits.firstPause)
        ) { _, progress in
            await self.pass(&progress)
        }
        duty.onStepDown = { self.become(.idle) }
        return duty
    }

    private func pass(_ progress: inout Progress) async -> LeaderDuty.Next {
        do throws(StorageError) {
            guard var cursor = progress.cursor.take() else {
                progress.cursor = try await readCursor()
                return progress.cursor == nil ? .idle : .after(.zero)
            }
            switch try await project(&cursor) {
            case .cursorOutdated: return .after(.zero)
            case .waited(let next):
                progress.cursor = cursor
                return next
            case .succeeded(let next):
                progress = Progress(cursor: cursor, backoff: limits.firstPause)
                return next
            }
        } catch {
            if !Task.isCancelled { become(Self.condition(after: error)) }
            defer { progress.backoff = min(progress.backoff * 2, limits.longestPause) }
            // Many nodes must not come back to a database in step.
            return .sleep(progress.backoff * Double.random(in: 0.5...1))
        }
    }

    private static func condition(after error: StorageError) -> Condition {
        switch error {
        case .unavailable(let reason), .failed(let reason): .waiting(reason: reason)
        case .notMigrated, .ahead, .behind, .tooFarBehind, .invalidQuery: .waiting(reason: "\(error)")
        case .newerSchema, .foreignDatabase, .newerGeneration, .unwritable: .refused(reason: "\(error)")
        }
    }

    /// Migrates the schema and reads how far PostgreSQL has come. Nil before the cluster is created.
    private func readCursor() async throws(StorageError) -> Cursor? {
        let version = cluster.state.machineVersion
        try await prepare(version)
        let before = cluster.state
        guard let identity = ClusterIdentity(before) else { return nil }
        let watermark = try await projection.watermark(of: identity)
        // A deposed leader would write tasks again that its successor has deleted.
        guard watermark <= cluster.state.revision else { throw .ahead(watermark) }
        become(.writing)
        try await reportLostReruns(after: watermark, in: before)
        if watermark < cluster.state.projectedThrough {
            try await reportLostJournals(after: watermark)
            rewind(to: watermark)
        }
        var mark: HistoryMark?
        if version >= ClusterState.accessSince { mark = try await projection.historyMark(in: cluster.state) }
        // Both searches use one state, so that no tombstone expires between them.
        return Cursor(
            version: version, identity: identity, watermark: watermark, mark: mark, stored: mark, uncompared: before)
    }

    /// Writes what is due. With nothing to write, it checks from time to time that PostgreSQL has lost nothing.
    private func project(_ cursor: inout Cursor) async throws(StorageError) -> Step {
        let state = cluster.state
        guard state.machineVersion == cursor.version, state.generation == cursor.identity.generation else {
            return .cursorOutdated
        }
        let confirmed = cluster.confirmedIndex
        await searchForStranded(in: state, confirmed: confirmed, &cursor)
        let items = due(state, through: confirmed, settled: cursor.settled, written: &cursor.written)
        cursor.settled = confirmed
        let history = cursor.mark.map { HistoryBatch(after: $0, of: state, through: confirmed) }
        if !items.isEmpty || history?.isEmpty == false {
            try await write(items[...], history, of: state, through: confirmed, &cursor)
            let isFull = items.count >= limits.batchTasks || history?.isFull == true
            return .succeeded(.sleep(isFull ? .zero : limits.gatheringPause))
        }
        cursor.mark = history?.end
        let verifies = cursor.verifiedAt.duration(to: .now) >= limits.verificationPause
        if verifies {
            try await projection.verify(cursor.watermark, stored: cursor.stored)
            // The proposal to rewind was lost, or an earlier leader has written since the watermark was read.
            if cursor.watermark < state.projectedThrough { return .cursorOutdated }
            cursor.verifiedAt = .now
        }
        let next: LeaderDuty.Next =
            if history?.isFull == true {
                .after(.zero)
            } else if state.outboxCount > 0 || confirmed < state.index {
                .sleep(limits.idlePause)
            } else {
                .after(limits.verificationPause - cursor.verifiedAt.duration(to: .now))
            }
        return verifies ? .succeeded(next) : .waited(next)
    }

    private func write(
        _ items: ArraySlice<OutboxItem>, _ history: HistoryBatch?, of state: ClusterState, through confirmed: LogIndex,
        _ cursor: inout Cursor
    ) async throws(StorageError) {
        var remaining = items
        var next: Result<PreparedBatch, StorageError>? = await nextBatch(of: remaining, history, in: state)
        while let batch = try next?.get(), !Task.isCancelled {
            let rest = remaining.dropFirst(batch.itemCount)
            async let following =
                rest.isEmpty
                ? nil
                : nextBatch(
                    of: rest, batch.history.map { HistoryBatch(after: $0.end, of: state, through: confirmed) },
                    in: state)
            try await commit(batch, items: Array(remaining.prefix(batch.itemCount)), of: state, &cursor)
            remaining = rest
            next = await following
        }
    }

    /// Returns a result because `async let` does not keep the type of an error.
    private func nextBatch(
        of items: ArraySlice<OutboxItem>, _ history: HistoryBatch?, in state: ClusterState
    ) async -> Result<PreparedBatch, StorageError> {
        do throws(StorageError) {
            let first = Array(items.prefix(limits.batchTasks))
            return .success(try await projection.prepare(first, of: state, history: history))
        } catch {
            return .failure(error)
        }
    }

    private func commit(
        _ prepared: PreparedBatch, items: [OutboxItem], of state: ClusterState, _ cursor: inout Cursor
    ) async throws(StorageError) {
        let history = prepared.history
        let batch = try await Self.traced(items, of: state) { [cursor] () async throws(StorageError) in
            try await projection.write(prepared, after: cursor.watermark, stored: cursor.stored)
        }
        cursor.watermark = batch.watermark
        cursor.stored = batch.stored
        cursor.verifiedAt = .now
        cursor.mark = history?.end
        if let history { reportLoss(in: history) }
        if let number = batch.differingRecord {
            logger.critical(
                "audit chain mismatch: a record in PostgreSQL differs from the cluster's and was modified",
                metadata: ["number": "\(number)"])
        }
        for task in batch.tasks { cursor.written[task.key] = (task.revision, ContinuousClock.now) }
        if !batch.tasks.isEmpty || batch.auditNumber > state.auditHead.persistedNumber {
            cluster.proposeOnce(.persisted(batch.persisted))
        }
    }

    private func searchForStranded(in state: ClusterState, confirmed: LogIndex, _ cursor: inout Cursor) async {
        if let due = cursor.comparisonAt, due <= .now {
            cursor.uncompared = state
            cursor.comparisonAt = nil
        }
        guard let compared = cursor.uncompared, compared.index <= confirmed else { return }
        cursor.uncompared = nil
        let hasSucceeded = await endStranded(in: compared)
        // The second search finds the tasks that were evicted before the rewind had reached them.
        if !hasSucceeded || !cursor.hasCompared { cursor.comparisonAt = .now + limits.strandedPause }
        cursor.hasCompared = true
    }

    /// Has what PostgreSQL had after the watermark offered again.
    private func rewind(to watermark: Revision) {
        logger.warning(
            "PostgreSQL lost data; writing it again",
            metadata: ["watermark": .stringConvertible(watermark.rawValue)])
        reportGap(after: watermark)
        let generation = UInt32(cluster.state.generation)
        cluster.proposeOnce(
            .projectionRewound(
                .with {
                    $0.generation = generation
                    $0.throughRevision = watermark.rawValue
                }))
    }

    private func reportLostJournals(after watermark: Revision) async throws(StorageError) {
        let count = try await projection.markLostJournals(after: watermark, in: cluster.state)
        guard count > 0 else { return }
        state.withLock { $0.losses += 1 }
        logger.error(
            "PostgreSQL lost journals that are no longer in the replicated state", metadata: ["tasks": "\(count)"])
    }

    private func reportLostReruns(after watermark: Revision, in known: ClusterState) async throws(StorageError) {
        let count = try await projection.markPossiblyOutdated(after: watermark, in: known)
        guard count > 0 else { return }
        state.withLock { $0.losses += 1 }
        logger.error(
            "PostgreSQL lost reruns; the tasks that may be affected have the reason possibly_outdated",
            metadata: ["tasks": "\(count)"])
    }

    /// False after a failure, which must not keep what is new from being written.
    private func endStranded(in state: ClusterState) async -> Bool {
        do throws(StorageError) {
            let tasks = try await projection.endStranded(in: state)
            guard !tasks.isEmpty else { return true }
            logger.warning(
                "terminated tasks that were unfinished in PostgreSQL and lost in a recovery",
                metadata: [
                    "tasks": .array(tasks.prefix(limits.namedTasks).map { "\($0.tenant)/\($0.id)" }),
                    "count": "\(tasks.count)",
                ])
            return true
        } catch {
            logger.info("search of PostgreSQL for lost tasks postponed", metadata: ["reason": "\(error)"])
            return false
        }
    }

    /// What is missing in the history for good. Once: the next batch goes on behind it.
    private func reportLoss(in history: HistoryBatch) {
        if let missing = history.missingRecords {
            state.withLock { $0.losses += 1 }
            logger.error(
                "PostgreSQL lost audit records that are no longer in the replicated state",
                metadata: ["first": "\(missing.lowerBound)", "last": "\(missing.upperBound)"])
        }
        if let gap = history.gap {
            logger.warning(
                """
                gap in task history: events were evicted from the replicated state before they were written to \
                PostgreSQL
                """,
                metadata: ["after": "\(gap.after)", "through": "\(gap.through)"])
        }
    }

    /// What has left the state cannot be written again: somebody must know of each (`design/state.md` 22).
    private func reportGap(after watermark: Revision) {
        let gap = cluster.state.evicted(after: watermark, limit: limits.namedTasks)
        guard gap.count > 0 || !gap.isComplete else { return }
        state.withLock { $0.losses += 1 }
        logger.error(
            "PostgreSQL lost tasks that are no longer in the replicated state",
            metadata: [
                "tasks": .array(gap.tasks.map { "\($0.tenant)/\($0.id)" }), "named": "\(gap.tasks.count)",
                "known": "\(gap.count)", "are_all_known": "\(gap.isComplete)",
            ])
    }

    /// The outbox up to what a quorum agrees on, without what was written a moment ago.
    ///
    /// It ends before a task that has begun since the last look: most end before the next one, and are written once. What comes
    /// behind it waits too, because the watermark stands for all before it.
    private func due(
        _ state: ClusterState, through confirmed: LogIndex, settled: LogIndex,
        written: inout [TaskKey: (revision: Revision, at: ContinuousClock.Instant)]
    ) -> [OutboxItem] {
        let now = ContinuousClock.now
        let most = limits.batchTasks * limits.batchesPerPass
        // Enough to find a batch behind what is still on its way to the log.
        let items = state.outbox(limit: most + written.count, byteLimit: .max)
        let held = Set(items.map(\.key))
        written = written.filter { held.contains($0.key) && now - $0.value.at < limits.confirmationPause }
        var due: [OutboxItem] = []
        for item in items {
            guard item.revision.index <= confirmed, due.count < most else { break }
            if let last = written[item.key], last.revision >= item.revision { continue }
            if item.revision.index > settled, state.task(item.key)?.status.isTerminal == false { break }
            due.append(item)
        }
        return due
    }
}
