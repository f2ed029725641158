import Postgres

extension StorageSchema {
    /// Lists a team's tasks. Tasks without a team are not in the index, so they cost nothing more to write.
    static let teams = PostgresMigration(
        number: 16, name: "teams",
        sql: """
            CREATE INDEX tasks_by_team ON tasks (tenant, (execution_metadata ->> 'team'), created_at DESC, task_id)
                WHERE execution_metadata ->> 'team' IS NOT NULL;
            """)
}
