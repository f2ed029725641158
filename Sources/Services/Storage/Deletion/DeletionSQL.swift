import ClusterState
import Postgres

/// The statements that delete tasks, and that keep them deleted.
enum DeletionSQL {
    /// For a transaction that has locked the projection.
    static func delete(_ deletions: [(item: OutboxItem, actor: String)]) -> PostgresStatement {
        PostgresStatement(
            """
            SELECT delete_tasks(tenant, array_agg(task_id), array_agg(revision), array_agg(actor))::text
            FROM unnest($1::text[], $2::text[], $3::bigint[], $4::text[]) AS d (tenant, task_id, revision, actor) GROUP BY tenant
            """,
            [
                .textArray(deletions.map(\.item.key.tenant.storable)), .textArray(deletions.map(\.item.key.id)),
                .int8Array(deletions.map(\.item.revision.stored)), .textArray(deletions.map(\.actor.storable)),
            ])
    }

    /// Queues the remaining children of tasks that a conversation's erasure has deleted.
    static func eraseChildren(of erasures: [(task: TaskKey, actor: String)]) -> PostgresStatement {
        PostgresStatement(
            """
            SELECT erase_children(tenant, task_id, actor)::text
            FROM unnest($1::text[], $2::text[], $3::text[]) AS e (tenant, task_id, actor)
            """,
            [
                .textArray(erasures.map(\.task.tenant.storable)), .textArray(erasures.map(\.task.id)),
                .textArray(erasures.map(\.actor.storable)),
            ])
    }

    /// Wraps writes about tasks that happen outside the task projection, so that they leave no row of a deleted task. The lock
    /// puts them entirely before or entirely after each deletion.
    static func guarding(
        _ writes: [PostgresStatement], about tasks: [TaskKey], in state: ClusterState
    ) -> [PostgresStatement] {
        guard state.machineVersion >= ClusterState.deletionSince, !tasks.isEmpty else { return writes }
        let sweep = PostgresStatement(
            """
            SELECT delete_task_references(tenant, array_agg(task_id))::text
            FROM unnest($1::text[], $2::text[]) AS w (tenant, task_id)
            WHERE (
                SELECT true FROM task_deletions d WHERE d.tenant = w.tenant AND d.task_id = w.task_id
                    AND NOT EXISTS (SELECT FROM tasks t WHERE t.tenant = d.tenant AND t.task_id = d.task_id) LIMIT 1)
            GROUP BY tenant
            """, [.textArray(tasks.map(\.tenant.storable)), .textArray(tasks.map(\.id))])
        return [PostgresStatement("SELECT FROM projection FOR SHARE")] + writes + [sweep]
    }
}
