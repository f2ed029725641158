public import ClusterState
import Postgres

/// A row is *stranded* if it is unfinished and the log will never write it again: its task was accepted after the backup that the
/// cluster goes on from, or by voters that are lost, or it ended after the dump that the database goes on from.
extension TaskProjection {
    /// `tasks_status` begins with the tenant, and PostgreSQL skips through no index by itself: without the list of tenants this
    /// would read every task that there ever was.
    private static let unfinished = """
        WITH RECURSIVE tenants (tenant) AS (
            SELECT min(tenant) FROM tasks
            UNION ALL
            SELECT (SELECT min(tenant) FROM tasks WHERE tenant > t.tenant) FROM tenants t WHERE t.tenant IS NOT NULL
        ), unfinished AS MATERIALIZED (
            SELECT id, tenant, task_id, revision FROM tasks WHERE tenant = ANY (ARRAY(SELECT tenant FROM tenants))
                AND status IN ('pending', 'assigned', 'executing', 'waiting_approval', 'cancelling')
        )
        SELECT * FROM unfinished WHERE id > $1 AND revision < $2 ORDER BY id LIMIT $3
        """

    /// The new revision tells whoever polls with an ETag, and spares a row that another projector has written meanwhile.
    private static let cancellation = """
        WITH cancelled AS (
            UPDATE tasks SET status = 'cancelled', revision = $2, completed_at = now(), updated_at = now(),
                error_details = jsonb_build_object('reason', 'lost_in_recovery',
                    'message', 'the cluster or its database was recovered without this task or its end; it may have run')
            WHERE id = ANY ($1) AND revision < $2 RETURNING tenant, task_id
        )
        UPDATE task_executions e SET status = 'interrupted', completed_at = now() FROM cancelled c
        WHERE (e.tenant, e.task_id) = (c.tenant, c.task_id) AND e.status = 'running'
        """

    /// Cancels the stranded rows, so that nobody waits for them for ever. May be repeated, and finds none in a sound database.
    ///
    /// - Parameter state: one that a quorum has confirmed. Rows that are newer than it are left alone.
    /// - Returns: their tasks, once that is committed.
    /// - Throws: what `watermark` throws.
    public func cancelStranded(in state: ClusterState) async throws(StorageError) -> [TaskKey] {
        guard let cluster = ClusterIdentity(state) else { return [] }
        let revision = PostgresValue.int8(state.revision.stored)
        var (last, cancelled): (Int64, [TaskKey]) = (0, [])
        do throws(PostgresError) {
            while true {
                let rows = try await pool.query(
                    Self.unfinished, [.int8(last), revision, .int8(Int64(limits.unfinishedRows))],
                    operation: "projection_stranded", timeout: limits.writeDeadline)
                var ids: [Int64] = []
                for row in rows {
                    last = try row.decode("id")
                    guard let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")),
                        state.strands(key, writtenAt: Revision(rawValue: try row.unsigned("revision")))
                    else { continue }
                    ids.append(last)
                    cancelled.append(key)
                }
                if !ids.isEmpty {
                    _ = try await pool.pipeline(
                        [
                            PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
                            PostgresStatement(Self.cancellation, [.int8Array(ids), revision]),
                        ], operation: "projection_stranded", timeout: limits.writeDeadline)
                }
                if rows.count < limits.unfinishedRows { return cancelled }
            }
        } catch {
            throw StorageError(error)
        }
    }
}

extension ClusterState {
    fileprivate func strands(_ key: TaskKey, writtenAt revision: Revision) -> Bool {
        guard let task = task(key) else { return true }
        // It had ended, and a former generation has run it again.
        return task.status.isTerminal && task.revision < revision
    }
}
