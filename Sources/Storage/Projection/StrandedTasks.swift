public import ClusterState
public import Postgres

/// A database is younger than the backup that is restored beside it. Tasks that were accepted between the two and had not ended
/// are unknown to the restored log, and nobody would ever end them.
public enum StrandedTasks {
    private static let pageTasks = 1_000
    /// A page may have to be looked for in the whole table.
    private static let timeout = Duration.seconds(600)

    private static let unfinished = """
        SELECT id, tenant, task_id FROM tasks
        WHERE id > $1 AND revision > $2 AND status NOT IN ('completed', 'failed', 'cancelled') ORDER BY id LIMIT $3
        """
    private static let cancellation =
        "UPDATE tasks SET status = 'cancelled', completed_at = now(), updated_at = now() WHERE id = ANY($1)"

    /// Cancels them, for a cluster that does not run. May be repeated after a failure.
    /// - Parameter cancelled: is told of each once that is committed.
    public static func cancel(
        after backup: ClusterState, in pool: PostgresPool, cancelled: (TaskKey) -> Void
    ) async throws(StorageError) {
        let revision = PostgresValue.int8(Int64(backup.revision.rawValue))
        var last: Int64 = 0
        do throws(PostgresError) {
            while true {
                let rows = try await pool.query(
                    unfinished, [.int8(last), revision, .int8(Int64(pageTasks))], timeout: timeout)
                guard !rows.isEmpty else { return }
                var stranded: [(id: Int64, key: TaskKey)] = []
                for row in rows {
                    last = try row.decode("id")
                    guard let key = TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")) else {
                        continue
                    }
                    // One that had ended was retried since.
                    if backup.task(key)?.status.isTerminal ?? true { stranded.append((last, key)) }
                }
                _ = try await pool.query(cancellation, [.int8Array(stranded.map(\.id))], timeout: timeout)
                for task in stranded { cancelled(task.key) }
            }
        } catch {
            if case .undefinedTable = error { return }
            throw StorageError(error)
        }
    }
}
