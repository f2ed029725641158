import Postgres

extension StorageSchema {
    /// The versions of workers in the usage ledger and the task list. Tasks without a version are not in the index.
    static let versions = PostgresMigration(
        number: 19, name: "versions",
        sql: """
            ALTER TABLE usage_series ADD COLUMN version text COLLATE "C" NOT NULL DEFAULT '';

            CREATE INDEX tasks_by_version ON tasks USING gin ((execution_metadata -> 'versions') jsonb_path_ops)
                WHERE execution_metadata -> 'versions' IS NOT NULL;
            """)
}
