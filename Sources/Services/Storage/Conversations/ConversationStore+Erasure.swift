public import ClusterState
import Postgres

/// Works off the rows and the tasks of deleted conversations.
extension ConversationStore {
    private static let erasedRows = 1_000
    private static let erasureRetrySeconds = 5

    /// Deletes one batch of rows, and queues the tasks of their turns. False if there were none.
    public func eraseRows(in state: ClusterState) async throws(StorageError) -> Bool {
        let pending = PostgresStatement("SELECT true FROM conversation_erasures LIMIT 1")
        guard try await !read([pending], in: state)[0].isEmpty else { return false }
        _ = try await change([PostgresStatement("SELECT erase_conversation_rows(\(Self.erasedRows))")], in: state)
        return true
    }

    /// The tasks of a name's newest turns below a number, as many as one `TasksErased` takes.
    public func turnTasks(
        of digest: ConversationDigest, before end: UInt64, in state: ClusterState
    ) async throws(StorageError) -> [String] {
        let statement = PostgresStatement(
            """
            SELECT task_id FROM conversation_rows
            WHERE name_digest = $1 AND kind = \(ConversationRow.Kind.turn.rawValue) AND number < $2 AND key_id IS NOT NULL
            ORDER BY incarnation DESC, number DESC LIMIT \(ConversationLimits.erasedTasksPerCommand)
            """, [.bytea(digest.bytes), .unsigned(end)])
        return try await read([statement], in: state)[0]
            .decoded { row throws(PostgresError) -> String in try row.decode("task_id") }
    }

    /// The next tasks for one `TasksErased`. They have the same tenant and actor.
    public func tasksToErase(in state: ClusterState) async throws(StorageError) -> [(key: TaskKey, actor: String)] {
        let statement = PostgresStatement(
            """
            SELECT tenant, task_id, actor FROM task_erasures WHERE due_at <= now()
            ORDER BY due_at LIMIT \(ConversationLimits.erasedTasksPerCommand)
            """)
        let tasks = try await read([statement], in: state)[0]
            .decoded { row throws(PostgresError) -> (key: TaskKey, actor: String)? in
                let actor: String = try row.decode("actor")
                return TaskKey(tenant: try row.decode("tenant"), id: try row.decode("task_id")).map { ($0, actor) }
            }.compactMap(\.self)
        return tasks.filter { $0.key.tenant == tasks[0].key.tenant && $0.actor == tasks[0].actor }
    }

    /// Removes the tasks that the state has erased from the queue, and postpones the others.
    public func settleErasure(of tasks: [TaskKey], in state: ClusterState) async throws(StorageError) {
        guard let tenant = tasks.first?.tenant else { return }
        let erased = tasks.filter { state.deletion($0)?.isErasure == true }
        let removing = PostgresStatement(
            "DELETE FROM task_erasures WHERE tenant = $1 AND task_id = ANY ($2)",
            [.text(tenant), .textArray(erased.map(\.id))])
        let postponing = PostgresStatement(
            """
            UPDATE task_erasures SET due_at = now() + interval '\(Self.erasureRetrySeconds) seconds'
            WHERE tenant = $1 AND task_id = ANY ($2)
            """, [.text(tenant), .textArray(tasks.map(\.id))])
        _ = try await change([removing, postponing], in: state)
    }
}
