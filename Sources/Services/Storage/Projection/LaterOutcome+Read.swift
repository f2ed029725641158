public import ClusterState
public import Postgres

extension LaterOutcome {
    private static let batchTasks = 10_000
    private static let timeout = Duration.seconds(60)

    /// Finds the tasks of a backup that have finished after it was created. Changes nothing.
    public static func read(
        after backup: ClusterState, from pool: PostgresPool, of cluster: ClusterIdentity
    ) async throws(StorageError) -> [LaterOutcome] {
        let keys = backup.taskKeys
        var outcomes: [LaterOutcome] = []
        for start in stride(from: 0, to: keys.count, by: batchTasks) {
            let batch = keys[start...].prefix(batchTasks)
            let statement = PostgresStatement(
                """
                SELECT t.tenant, t.task_id, t.status, t.revision,
                    coalesce((t.execution_metadata ->> 'cost_micro_usd')::bigint, 0) AS cost
                FROM unnest($1, $2) AS b (tenant, task_id) JOIN tasks t ON t.tenant = b.tenant AND t.task_id = b.task_id
                WHERE t.revision > $3 AND t.status IN ('completed', 'failed', 'cancelled')
                    AND t.error_details ->> 'reason' IS DISTINCT FROM '\(StoredTask.lostInRecovery)'
                """,
                [.textArray(batch.map(\.tenant.storable)), .textArray(batch.map(\.id)), .int8(backup.revision.stored)])
            let rows = try await pool.rows(statement, of: cluster, operation: "tasks_evidence", timeout: timeout)
            outcomes += try rows.decoded(decode).compactMap(\.self)
        }
        return outcomes
    }

    private static func decode(_ row: PostgresRow) throws(PostgresError) -> LaterOutcome? {
        guard let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")) else { return nil }
        return LaterOutcome(
            task: key, status: try row.status("status"), revision: Revision(rawValue: try row.unsigned("revision")),
            costMicroUSD: try row.unsigned("cost"))
    }
}
