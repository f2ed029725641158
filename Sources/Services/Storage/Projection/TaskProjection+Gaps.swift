public import ClusterState
import Postgres
import Telemetry

extension TaskProjection {
    /// Adds a gap to each journal of a finished run that neither PostgreSQL nor the state has any more. Call it before
    /// the tasks are written again.
    /// - Returns: the number of new gaps.
    public func markLostJournals(after watermark: Revision, in state: ClusterState) async throws(StorageError) -> Int {
        guard state.keepsJournal, let cluster = ClusterIdentity(state) else { return 0 }
        let forgotten = await state.reading { $0.forgottenJournals(after: watermark) }
        // The checkpoints of a built-in agent end with its step, and never reach the journal.
        let runs = forgotten.filter { run in state.task(run.task)?.spec.steps.contains { !$0.queue.isEmpty } == true }
        // The number of the entries is unknown.
        let gap = JournalEntry.gap(
            at: JournalEntry.Position(message: ""), count: 1,
            reason: "PostgreSQL lost the checkpoints of a finished run"
        )
        var marked = 0
        for start in stride(from: 0, to: runs.count, by: limits.batchTasks) {
            let batch = runs[start...].prefix(limits.batchTasks)
            let times = batch.map { WallTime(stored: state.task($0.task)?.record.createdWall ?? 0) }
            let values: [PostgresValue] = [
                .textArray(batch.map { $0.task.tenant.storable }), .textArray(batch.map { $0.task.id }),
                .int8Array(batch.map { Int64($0.attempt) }),
                .array(.timestamptz, times.map { PostgresValue.timestamptz($0) }),
                .text(String(decoding: gap.fields, as: UTF8.self)),
            ]
            let statement = PostgresStatement(
                """
                INSERT INTO task_journal (tenant, task_id, started_at, entry_id, ended_at, kind, fields)
                SELECT r.tenant, r.task_id, r.created_at, 'gap.lost.' || r.attempt, r.created_at, 'gap', $5::text
                FROM unnest($1, $2, $3, $4) AS r (tenant, task_id, attempt, created_at)
                WHERE NOT EXISTS (
                    SELECT FROM tasks t WHERE t.tenant = r.tenant AND t.task_id = r.task_id
                        AND ((t.execution_metadata ->> 'attempt')::bigint, t.completed_at IS NOT NULL) >= (r.attempt, true))
                ON CONFLICT DO NOTHING
                """, values)
            marked += try await pool.rows(
                statement, of: cluster, operation: "journal_write", timeout: limits.writeDeadline
            ).affectedRows
        }
        return marked
    }
}
