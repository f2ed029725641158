public import ClusterState
import Postgres

/// A finished row is *possibly outdated* if PostgreSQL has lost a rerun of some task in its eviction bucket, and no
/// tombstone says of which one.
extension TaskProjection {
    private static let scannedRows: Int64 = 10_000

    private static let finished = """
        SELECT id, tenant, task_id, revision FROM tasks WHERE id > $1 AND completed_at IS NOT NULL ORDER BY id LIMIT $2
        """

    /// Most of these rows are correct, so they keep their data and an operator can remove the mark.
    private static let markingPossiblyOutdated = """
        UPDATE tasks t SET revision = s.revision, updated_at = now(), error_details = CASE
            WHEN t.error_details ->> 'reason' IN ('\(StoredTask.lostInRecovery)', '\(StoredTask.possiblyOutdated)')
            THEN t.error_details
            ELSE jsonb_build_object('reason', '\(StoredTask.possiblyOutdated)', 'previous', t.error_details,
                'message', 'the database may have lost a later run of this task, so its result is withheld') END
        FROM unnest($1::bigint[], $2::bigint[]) AS s (id, revision) WHERE t.id = s.id AND t.revision < s.revision
        """

    /// Call it before any write, because only the watermark shows the loss. It reads nothing from a sound database.
    /// - Parameter state: from before the watermark was read.
    /// - Returns: the number of marked rows.
    public func markPossiblyOutdated(
        after watermark: Revision, in state: ClusterState
    ) async throws(StorageError) -> Int {
        guard state.hasForgottenReruns(after: watermark), let cluster = ClusterIdentity(state) else { return 0 }
        let lock = PostgresStatement(ProjectionRow.lock, ProjectionRow.lockValues(cluster, expected: watermark))
        var last: Int64 = 0
        var marked = 0
        do throws(PostgresError) {
            while true {
                let rows = try await pool.query(
                    Self.finished, [.int8(last), .int8(Self.scannedRows)], operation: "projection_stranded",
                    timeout: limits.writeDeadline)
                if rows.isEmpty { return marked }
                var ids: [Int64] = []
                var revisions: [Int64] = []
                for row in rows {
                    last = try row.decode("id")
                    let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id"))
                    let written = Revision(rawValue: try row.unsigned("revision"))
                    guard let rerun = key.map(state.forgottenRerun), rerun > max(watermark, written) else { continue }
                    ids.append(last)
                    revisions.append(rerun.stored)
                    if ids.count == limits.batchTasks { break }
                }
                if ids.isEmpty { continue }
                let update = PostgresStatement(Self.markingPossiblyOutdated, [.int8Array(ids), .int8Array(revisions)])
                let results = try await pool.pipeline(
                    [lock, update], operation: "projection_stranded", timeout: limits.writeDeadline)
                marked += results[1].affectedRows
            }
        } catch {
            throw StorageError(error)
        }
    }
}
