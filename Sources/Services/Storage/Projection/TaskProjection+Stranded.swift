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

    static let lostDetails = """
        jsonb_build_object('reason', '\(StoredTask.lostInRecovery)',
            'message', 'the cluster or its database was recovered without this task or its result; it may have run')
        """

    /// The new revision tells whoever polls with an ETag, and spares a row that another projector has written meanwhile.
    private static let ending = """
        WITH ended AS (
            UPDATE tasks t SET status = 'cancelled', revision = s.revision, completed_at = now(), updated_at = now(),
                error_details = \(lostDetails)
            FROM unnest($1::bigint[], $2::bigint[]) AS s (id, revision)
            WHERE t.id = s.id AND t.revision < s.revision RETURNING t.tenant, t.task_id
        )
        UPDATE task_executions e SET status = 'interrupted', completed_at = now() FROM ended
        WHERE (e.tenant, e.task_id) = (ended.tenant, ended.task_id) AND e.status = 'running'
        """

    private struct Stranded {
        let id: Int64
        let key: TaskKey
        let revision: Revision

        /// Nil if the log will write the row again, or if it is outdated.
        init?(_ row: PostgresRow, in state: ClusterState) throws(PostgresError) {
            guard let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")) else { return nil }
            let written = Revision(rawValue: try row.unsigned("revision"))
            // One that has ended before its row was written has been run again by a former generation.
            if let task = state.task(key), !task.status.isTerminal || task.revision >= written { return nil }
            if let tombstone = state.tombstone(key), tombstone.revision > written { return nil }
            (id, self.key) = (try row.decode("id"), key)
            revision = state.revision
        }
    }

    /// Ends the stranded and outdated rows, so that nobody waits for them for ever: as their tombstones say, or else as cancelled. Finds none in
    /// a sound database. After a failure some may be ended; a repetition does the rest.
    ///
    /// - Parameter state: one that a quorum has confirmed. Rows that are newer than it are left alone.
    /// - Returns: their tasks, once that is committed.
    /// - Throws: what `watermark` throws.
    public func endStranded(in state: ClusterState) async throws(StorageError) -> [TaskKey] {
        guard let cluster = ClusterIdentity(state) else { return [] }
        var (last, ended): (Int64, [TaskKey]) = (0, [])
        do throws(PostgresError) {
            ended = try await markOutdated(in: state, of: cluster)
            while true {
                let rows = try await pool.query(
                    Self.unfinished, [.int8(last), .int8(state.revision.stored), .int8(Int64(limits.unfinishedRows))],
                    operation: "projection_stranded", timeout: limits.writeDeadline)
                var stranded: [Stranded] = []
                for row in rows {
                    last = try row.decode("id")
                    if let one = try Stranded(row, in: state) { stranded.append(one) }
                }
                for start in stride(from: 0, to: stranded.count, by: limits.batchTasks) {
                    try await end(stranded[start...].prefix(limits.batchTasks), of: cluster)
                }
                ended += stranded.map(\.key)
                if rows.count < limits.unfinishedRows { return ended }
            }
        } catch {
            throw StorageError(error)
        }
    }

    private func end(_ rows: ArraySlice<Stranded>, of cluster: ClusterIdentity) async throws(PostgresError) {
        let values: [PostgresValue] = [
            .int8Array(rows.map(\.id)), .int8Array(rows.map(\.revision.stored)),
        ]
        _ = try await pool.pipeline(
            [
                PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: nil)),
                PostgresStatement(Self.ending, values), PostgresStatement("UPDATE projection SET updated_at = now()"),
            ], operation: "projection_stranded", timeout: limits.writeDeadline)
    }
}
