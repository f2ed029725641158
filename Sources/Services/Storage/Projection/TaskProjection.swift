public import ClusterState
public import Logging
public import Postgres

/// Writes tasks and the history to PostgreSQL (`design/state.md` 22).
///
/// The row of `projection` holds the *watermark*: every change of a task up to that revision has been written, or is
/// superseded by a later one. Each write names the watermark that it goes on from and fails if the row says otherwise:
/// `ahead` if another projector has written meanwhile, `behind` if PostgreSQL lost its tail. Rows of tasks carry the
/// revision they were written from and never go back, so writing anything again, late or in another order does no harm.
///
/// For one caller at a time, the projector on the leader; two at once are safe and hold each other up. Its pool should be
/// its own, with one connection.
public struct TaskProjection: Sendable {
    let pool: PostgresPool
    private let logger: Logger
    let limits: StorageLimits
    private let journal: JournalPolicy

    public init(
        pool: PostgresPool, logger: Logger, limits: StorageLimits = StorageLimits(), journal: JournalPolicy = JournalPolicy()
    ) {
        self.journal = journal
        self.pool = pool
        self.logger = logger
        self.limits = limits
    }

    /// Where the projection stands; zero if nothing was ever written. Binds a database that has no cluster to this one.
    ///
    /// To be called before the first write and after each failed one. If it is below `ClusterState.projectedThrough`,
    /// PostgreSQL has lost what came after: propose `ProjectionRewound`.
    ///
    /// - Throws: `foreignDatabase`, `newerGeneration`, `unavailable`, `notMigrated`, `failed`.
    public func watermark(of cluster: ClusterIdentity) async throws(StorageError) -> Revision {
        do throws(PostgresError) {
            let rows = try await pool.query(
                ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil), operation: "projection_watermark",
                timeout: limits.writeDeadline)
            return try ProjectionRow.revision(rows)
        } catch {
            throw StorageError(error)
        }
    }

    /// How far the history has come that PostgreSQL keeps beside the tasks; to be asked after `watermark`. In a
    /// database that a former generation has used, or that has lost its tail, the audit chain goes on where it and the
    /// state have the same.
    ///
    /// - Throws: what `watermark` throws.
    public func historyMark(in state: ClusterState) async throws(StorageError) -> HistoryMark {
        do throws(PostgresError) {
            let rows = try await pool.query(
                ProjectionRow.history, operation: "projection_history", timeout: limits.writeDeadline)
            let stored = try ProjectionRow.mark(rows)
            var events = stored.events
            // PostgreSQL's events after a fork are not those of the state.
            if events.generation < state.generation, let fork = RollbackRecord.acceptedFork(in: state) {
                events = min(events, fork)
            }
            return HistoryMark(auditNumber: min(stored.auditNumber, state.auditHead.persistedNumber), events: events)
        } catch {
            throw StorageError(error)
        }
    }

    /// Checks, without writing, that PostgreSQL still has what it had.
    ///
    /// - Parameter stored: what `historyMark` or the last write has returned; nil while no history is kept.
    /// - Throws: `behind`, `unavailable`, `notMigrated`, `failed`.
    public func verify(_ watermark: Revision, stored: HistoryMark?) async throws(StorageError) {
        let (found, mark): (Revision, HistoryMark?)
        do throws(PostgresError) {
            let rows = try await pool.query(
                stored == nil ? ProjectionRow.watermark : ProjectionRow.history, operation: "projection_history",
                timeout: limits.writeDeadline)
            found = rows.isEmpty ? .zero : try ProjectionRow.revision(rows)
            mark = stored == nil ? nil : try ProjectionRow.mark(rows)
        } catch {
            throw StorageError(error)
        }
        if found < watermark { throw .behind(found) }
        if let stored, let mark, mark.auditNumber < stored.auditNumber || mark.events < stored.events {
            throw .behind(found)
        }
    }

    /// Writes tasks as `state` has them, in one transaction, and advances the watermark to the last of them, or to just before
    /// it while others of the same revision are left. All of it is committed when this returns, and nothing when it throws, but
    /// for `unavailable`, where it is not known.
    ///
    /// - Parameters:
    ///   - items: the beginning of `state.outbox`, in its order, no further than the index that a quorum has confirmed; or
    ///     what follows there on items that earlier calls have returned. Anything left out would be passed over by the
    ///     watermark. As many are written as the limits allow, at least one.
    ///   - state: the state that has given `items`.
    ///   - watermark: what `watermark(of:)` or the last write has returned.
    ///   - history: goes with it; nil while the cluster's machine version keeps none.
    ///   - stored: what `historyMark` or the last write has returned. Nothing is written if PostgreSQL has less.
    /// - Throws: `ahead`, `behind`, `foreignDatabase`, `newerGeneration`, `unavailable`, `notMigrated`,
    ///   `unwritable`, `failed`.
    public func write(
        _ items: [OutboxItem], of state: ClusterState, after watermark: Revision, history: HistoryBatch? = nil,
        stored: HistoryMark? = nil
    ) async throws(StorageError) -> ProjectedBatch {
        try await write(prepare(items, of: state, history: history), after: watermark, stored: stored)
    }

    /// The part of a write that does not contact PostgreSQL.
    public func prepare(
        _ items: [OutboxItem], of state: ClusterState, history: HistoryBatch?
    ) async throws(StorageError) -> PreparedBatch {
        let limits = limits
        let planned = await state.reading { state in
            Result { () throws(PayloadError) in try BatchPlan(items, of: state, limits: limits, journal: journal) }
        }
        do throws(PayloadError) {
            let plan = try planned.get()
            return PreparedBatch(
                cluster: ClusterIdentity(state), generation: state.generation, plan: plan, parts: plan.parts(limits),
                history: history)
        } catch {
            throw StorageError(error)
        }
    }

    public func write(
        _ batch: PreparedBatch, after watermark: Revision, stored: HistoryMark?
    ) async throws(StorageError) -> ProjectedBatch {
        let history = batch.history
        guard batch.itemCount > 0 || history?.isEmpty == false, let cluster = batch.cluster else {
            return ProjectedBatch(
                generation: batch.generation, tasks: [], watermark: watermark, stored: stored, auditNumber: 0,
                differingRecord: nil, bytes: 0, reduced: [])
        }
        var plan = batch.plan
        // A key can be retired while a prepared batch waits, so sealing comes last.
        for (key, problem) in try await plan.journal.seal(with: journal.vault) {
            logger.error(
                "cannot keep the checkpoints of a failed task for a resume",
                metadata: ["task_id": "\(key.id)", "reason": "\(problem)"])
        }
        var parts = batch.plan.journal.needsSealing ? plan.parts(limits) : batch.parts
        while true {
            do throws(PostgresError) {
                let lock = ProjectionRow.locking(cluster, expected: watermark, stored: stored)
                let (reached, mark, differing) = try await run(parts, through: plan.through, history, lock: lock)
                return ProjectedBatch(
                    generation: cluster.generation, tasks: plan.written, watermark: reached, stored: mark,
                    auditNumber: history?.end.auditNumber ?? 0, differingRecord: differing, bytes: plan.bytes,
                    reduced: plan.reduced)
            } catch {
                try reduce(&plan, after: error)
                parts = plan.parts(limits)
            }
        }
    }

    /// Makes the next attempt one without the JSON of the task that PostgreSQL refuses: no task may hold up those behind.
    private func reduce(_ plan: inout BatchPlan, after error: PostgresError) throws(StorageError) {
        if error.refusedStatement != nil, plan.separate() { return }
        guard let index = error.refusedStatement, let key = plan.task(ofStatement: index) else {
            throw StorageError(error)
        }
        guard plan.reduce(key) else { throw .unwritable(key, reason: error.label) }
        logger.warning(
            "writing a task to PostgreSQL without its JSON",
            metadata: ["task_id": "\(key.id)", "tenant": "\(key.tenant)", "reason": "\(error.label)"])
    }

    private func run(
        _ parts: [[PostgresStatement]], through: Revision, _ history: HistoryBatch?, lock: PostgresStatement
    ) async throws(PostgresError) -> Reached {
        let advance = ProjectionRow.advance(to: through, history: history?.end)
        let added = history?.statements ?? []
        if parts.count == 1 {
            let statements = [lock] + parts[0] + added + [advance]
            let deadline = limits.writeDeadline
            do throws(PostgresError) {
                let results = try await pool.pipeline(statements, operation: "projection_write", timeout: deadline)
                return try Self.reached(results, history)
            } catch {
                throw error.shifted(by: -1)
            }
        }
        // Only a task with more executions, or more bytes of them, than one round trip may have.
        return try await pool.withTransaction(timeout: limits.writeDeadline) {
            (connection) async throws(PostgresError) -> Reached in
            _ = try await connection.pipeline([lock], operation: "projection_write")
            var begun = 0
            for part in parts {
                do throws(PostgresError) {
                    _ = try await connection.pipeline(
                        part, operation: "projection_write", timeout: limits.writeDeadline)
                } catch {
                    throw error.shifted(by: begun)
                }
                begun += part.count
            }
            let results = try await connection.pipeline(
                added + [advance], operation: "projection_write", timeout: limits.writeDeadline)
            return try Self.reached(results, history)
        }
    }

    private typealias Reached = (watermark: Revision, stored: HistoryMark?, differingRecord: UInt64?)

    /// - Parameter results: the history's come last but one.
    private static func reached(
        _ results: [PostgresRows], _ history: HistoryBatch?
    ) throws(PostgresError) -> Reached {
        let added = results.dropLast().suffix(history?.statements.count ?? 0)
        let row = results[results.count - 1]
        let stored = history == nil ? nil : try ProjectionRow.mark(row)
        return (try ProjectionRow.revision(row), stored, try history?.differingRecord(in: added))
    }
}

/// What one write has put into PostgreSQL.
public struct ProjectedBatch: Sendable {
    public let generation: UInt16
    /// What PostgreSQL now has, of these revisions or newer ones.
    public let tasks: [OutboxItem]
    /// The watermark: the base of the next write.
    public let watermark: Revision
    /// Where the history in PostgreSQL now ends; nil while none is kept.
    public let stored: HistoryMark?
    /// PostgreSQL has the audit chain up to this record; 0 if nothing was written of it.
    public let auditNumber: UInt64
    /// A record of the audit chain that PostgreSQL has otherwise: somebody has put it there. It stays, for verification to find.
    public let differingRecord: UInt64?
    /// JSON and specs that were written.
    public let bytes: Int
    /// Tasks written without JSON that PostgreSQL cannot hold.
    public let reduced: [TaskKey]

    /// The command that tells the cluster.
    public var persisted: Persisted {
        var command = Persisted()
        command.generation = UInt32(generation)
        command.throughRevision = watermark.rawValue
        command.throughAudit = auditNumber
        command.tasks = tasks.map { item in
            var task = PersistedTask()
            task.tenant = item.key.tenant
            task.taskID = item.key.id
            task.revision = item.revision.rawValue
            return task
        }
        return command
    }
}

extension PostgresError {
    /// The statement whose data PostgreSQL does not take, if that is what went wrong: out of range, not JSON, too deep,
    /// too large, against a constraint.
    fileprivate var refusedStatement: Int? {
        switch self {
        case .server(let report):
            ["22", "54"].contains(report.sqlState.prefix(2)) ? report.statementIndex : nil
        case .constraintViolation(_, let report): report.statementIndex
        case .unencodable(let index): index
        case .unavailable, .overloaded, .closed, .deadlineExceeded, .canceled, .connectionLost, .sessionEnded,
            .retryable, .uniqueViolation, .insufficientPrivilege, .undefinedTable, .readOnly, .transactionAborted,
            .transactionControl, .limitExceeded, .undecodable, .invalidConnectionString:
            nil
        }
    }

    /// The same about a statement counted from elsewhere.
    fileprivate func shifted(by count: Int) -> PostgresError {
        switch self {
        case .server(var report):
            report.statementIndex += count
            return .server(report)
        case .constraintViolation(let constraint, var report):
            report.statementIndex += count
            return .constraintViolation(constraint: constraint, report)
        case .unencodable(let index): return .unencodable(statementIndex: index + count)
        case .unavailable, .overloaded, .closed, .deadlineExceeded, .canceled, .connectionLost, .sessionEnded,
            .retryable, .uniqueViolation, .insufficientPrivilege, .undefinedTable, .readOnly, .transactionAborted,
            .transactionControl, .limitExceeded, .undecodable, .invalidConnectionString:
            return self
        }
    }
}
