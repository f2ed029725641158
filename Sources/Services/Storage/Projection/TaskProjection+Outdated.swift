import ClusterState
import Postgres

/// A row is *outdated* if it is older than its task's tombstone: PostgreSQL has lost a change that the log will never
/// write again.
extension TaskProjection {
    private static let comparedTombstones = 5_000

    private static let tombstones = """
        unnest($1::text[], $2::text[], $3::text[], $4::bigint[], $5::bigint[])
            AS s (tenant, task_id, status, revision, attempt)
        """
    private static let isOutdated = "t.tenant = s.tenant AND t.task_id = s.task_id AND t.revision < s.revision"
    private static let storedAttempt = "(t.execution_metadata ->> 'attempt')::bigint"

    private static let findingOutdated = """
        SELECT 1 FROM \(tombstones), LATERAL (SELECT FROM tasks t WHERE \(isOutdated) LIMIT 1) found LIMIT 1
        """

    /// These rows have the last run's outcome. They lack only a later change, such as the cost of a detached child.
    private static let keepingOutcomes = """
        UPDATE tasks t SET revision = s.revision FROM \(tombstones)
        WHERE \(isOutdated) AND t.status = s.status AND \(storedAttempt) = s.attempt
        """

    /// A resume from an earlier failure would repeat the effects of the lost run.
    private static let deletingResumeData = """
        DELETE FROM task_resumes r USING tasks t, \(tombstones)
        WHERE \(isOutdated) AND r.tenant = s.tenant AND r.task_id = s.task_id
        """

    /// The higher `run_attempt` takes the steps of earlier runs out of the task's current results.
    private static let markingOutcomes = """
        WITH marked AS (
            UPDATE tasks t SET status = s.status, revision = s.revision, completed_at = now(), updated_at = now(),
                result = NULL, output = NULL, summary = NULL, quality_ppm = NULL, success_ppm = NULL,
                duration_milliseconds = NULL, error_details = \(lostDetails),
                execution_metadata = t.execution_metadata || (
                    SELECT jsonb_build_object('attempt', a.number, 'run_attempt', a.number)
                    FROM greatest(s.attempt, \(storedAttempt) + (t.completed_at IS NOT NULL)::int) AS a (number))
            FROM \(tombstones) WHERE \(isOutdated) RETURNING t.tenant, t.task_id
        ), interrupted AS (
            UPDATE task_executions e SET status = 'interrupted', completed_at = now() FROM marked
            WHERE (e.tenant, e.task_id) = (marked.tenant, marked.task_id) AND e.status = 'running'
        )
        SELECT tenant, task_id FROM marked
        """

    /// Gives each outdated row the status of its tombstone, and removes the outcome of an earlier run. It compares all
    /// tombstones, because an earlier leader may have noticed the loss and moved the watermark past it.
    /// - Returns: the tasks whose outcome is lost.
    func markOutdated(in state: ClusterState, of cluster: ClusterIdentity) async throws(PostgresError) -> [TaskKey] {
        let keys = await state.reading { $0.tombstoneKeys }
        var lost: [TaskKey] = []
        for start in stride(from: 0, to: keys.count, by: Self.comparedTombstones) {
            let values = Self.tombstoneColumns(of: keys[start...].prefix(Self.comparedTombstones), in: state)
            let found = try await pool.query(
                Self.findingOutdated, values, operation: "projection_stranded", timeout: limits.writeDeadline)
            if found.isEmpty { continue }
            var statements = [
                PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
                PostgresStatement("UPDATE projection SET updated_at = now()"),
                PostgresStatement(Self.keepingOutcomes, values),
            ]
            if state.keepsJournal { statements.append(PostgresStatement(Self.deletingResumeData, values)) }
            statements.append(PostgresStatement(Self.markingOutcomes, values))
            let results = try await pool.pipeline(
                statements, operation: "projection_stranded", timeout: limits.writeDeadline)
            for row in results[results.count - 1] {
                let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id"))
                if let key { lost.append(key) }
            }
        }
        return lost
    }

    private static func tombstoneColumns(of keys: ArraySlice<TaskKey>, in state: ClusterState) -> [PostgresValue] {
        let rows = keys.compactMap { key in state.tombstone(key).map { (key: key, tombstone: $0) } }
        return [
            .textArray(rows.map { $0.key.tenant.storable }), .textArray(rows.map { $0.key.id }),
            .textArray(rows.map { $0.tombstone.status.name }), .int8Array(rows.map { $0.tombstone.revision.stored }),
            .int8Array(rows.map { Int64($0.tombstone.attempt) }),
        ]
    }
}
