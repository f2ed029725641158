public import ClusterState
public import Postgres
import Telemetry

extension LaterOutcome {
    private static let batchTasks = 10_000
    private static let timeout = Duration.seconds(60)

    /// A task that an earlier recovery has cancelled may never have finished.
    private static let changed = """
        SELECT t.tenant, t.task_id, t.status, t.revision, (t.execution_metadata ->> 'attempt')::bigint AS attempt,
            coalesce((t.execution_metadata ->> 'cost_micro_usd')::bigint, 0) AS cost,
            coalesce((t.execution_metadata ->> 'children_cost_micro_usd')::bigint, 0) AS descendant_cost,
            t.status IN ('completed', 'failed') OR t.status = 'cancelled'
                AND t.error_details ->> 'reason' IS DISTINCT FROM '\(StoredTask.lostInRecovery)' AS has_finished
        FROM unnest($1, $2) AS b (tenant, task_id) JOIN tasks t ON t.tenant = b.tenant AND t.task_id = b.task_id
        WHERE t.revision > $3
        """

    /// A deletion by retention has no revision.
    private static let deleted = """
        SELECT DISTINCT d.tenant, d.task_id FROM unnest($1, $2) AS b (tenant, task_id)
            JOIN task_deletions d ON d.tenant = b.tenant AND d.task_id = b.task_id
        WHERE (d.revision IS NULL OR d.revision > $3)
            AND NOT EXISTS (SELECT FROM tasks t WHERE t.tenant = d.tenant AND t.task_id = d.task_id)
        """

    /// If the history lacks the final event, the row's ID gives an ordinal above those of real events.
    private static let callbacks = """
        SELECT t.tenant, t.task_id, t.completed_at, t.quality_ppm, coalesce(t.summary, '') AS summary,
            coalesce(t.duration_milliseconds, 0) AS duration,
            coalesce(CASE WHEN t.status = 'failed'
                THEN coalesce(t.error_details ->> 'message', t.error_details ->> 'reason') END, '') AS error,
            coalesce(e.revision, t.revision) AS revision,
            coalesce(e.ordinal, \(UInt32.max) - t.id % \(Int32.max)) AS ordinal
        FROM unnest($1, $2) AS b (tenant, task_id) JOIN tasks t ON t.tenant = b.tenant AND t.task_id = b.task_id
        LEFT JOIN LATERAL (
            SELECT e.revision, e.ordinal FROM task_events e
            WHERE e.tenant = t.tenant AND e.task_id = t.task_id AND e.revision > $3 AND e.kind = 'task_' || t.status
                AND e.data ->> 'attempt' = t.execution_metadata ->> 'attempt'
            ORDER BY e.revision DESC LIMIT 1) e ON true
        WHERE t.completed_at IS NOT NULL
        """

    /// Finds the tasks of a state that have changed since, with descendants before their ancestors. Changes nothing.
    /// - Parameter sharedThrough: the last revision that both have in common, if the state has gone on from there.
    public static func read(
        after state: ClusterState, sharedThrough: Revision? = nil, from pool: PostgresPool, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [LaterOutcome] {
        let since = sharedThrough ?? state.revision

        func rows(_ sql: String, about keys: [TaskKey]) async throws(StorageError) -> PostgresRows {
            let values: [PostgresValue] = [
                .textArray(keys.map(\.tenant.storable)), .textArray(keys.map(\.id)), .int8(since.stored),
            ]
            return try await pool.rows(
                PostgresStatement(sql, values), of: cluster, operation: "tasks_evidence", timeout: timeout)
        }

        let keys = state.taskKeys
        var outcomes: [LaterOutcome] = []
        for start in stride(from: 0, to: keys.count, by: batchTasks) {
            let batch = Array(keys[start...].prefix(batchTasks))
            let changes = try await rows(changed, about: batch).decoded(decodeChange)
            let callers = changes.filter { $0.needsCallback(in: state) }.compactMap(\.task)
            var callbacksByTask: [TaskKey: LaterCallback] = [:]
            if !callers.isEmpty {
                for case (let key?, let callback) in try await rows(callbacks, about: callers).decoded(decodeCallback) {
                    callbacksByTask[key] = callback
                }
            }
            for var outcome in changes {
                if let key = outcome.task, let callback = callbacksByTask[key] { outcome.callback = callback }
                outcomes.append(outcome)
            }
            guard state.machineVersion >= ClusterState.deletionSince else { continue }
            let unfinished = batch.filter { state.task($0)?.status.isTerminal == false }
            outcomes += try await rows(deleted, about: unfinished).decoded(decodeDeletion)
        }
        let depths = outcomes.map { $0.depth(in: state) }
        return zip(outcomes, depths).sorted { $0.1 > $1.1 }.map { $0.0 }
    }

    private func depth(in state: ClusterState) -> Int {
        guard let key = task, let view = state.task(key) else { return 0 }
        return view.record.ancestors(of: key).count
    }

    /// The state already has the callback of a run that it knows as finished.
    private func needsCallback(in state: ClusterState) -> Bool {
        guard hasFinished, let key = task, let view = state.task(key) else { return false }
        return !view.spec.automation.callbackURL.isEmpty && (!view.status.isTerminal || attempt > view.record.attempt)
    }

    private static func decodeCallback(_ row: PostgresRow) throws(PostgresError) -> (TaskKey?, LaterCallback) {
        var callback = LaterCallback()
        callback.eventRevision = try row.unsigned("revision")
        callback.eventOrdinal = try row.unsigned("ordinal")
        callback.completedWall = UInt64(clamping: try row.time("completed_at").microsecondsSince1970)
        callback.summary = try row.decode("summary")
        callback.error = try row.decode("error")
        callback.durationMilliseconds = try row.unsigned("duration")
        if let quality: UInt32 = try row.optional("quality_ppm") { callback.qualityPpm = quality }
        return (TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")), callback)
    }

    private static func decodeChange(_ row: PostgresRow) throws(PostgresError) -> LaterOutcome {
        var outcome = LaterOutcome()
        outcome.tenant = try row.decode("tenant")
        outcome.taskID = try row.decode("task_id")
        if try row.decode("has_finished", as: Bool.self) { outcome.status = try row.status("status") }
        outcome.revision = try row.unsigned("revision")
        outcome.attempt = try row.unsigned("attempt")
        outcome.costMicroUsd = try row.unsigned("cost")
        outcome.descendantCostMicroUsd = try row.unsigned("descendant_cost")
        return outcome
    }

    private static func decodeDeletion(_ row: PostgresRow) throws(PostgresError) -> LaterOutcome {
        var outcome = LaterOutcome()
        outcome.tenant = try row.decode("tenant")
        outcome.taskID = try row.decode("task_id")
        outcome.isDeleted = true
        return outcome
    }
}
