import Postgres

extension StorageSchema {
    /// What users should know of is events of tasks that are there already; only what they have read of it is kept
    /// beside them.
    static let notifications = PostgresMigration(
        number: 5, name: "notifications",
        sql: #"""
            -- How tasks have ended, by who has made them, and what waits for anybody's word: a task has one or two of
            -- these.
            CREATE INDEX task_events_own ON task_events (tenant, (data ->> 'created_by'), revision DESC, ordinal DESC)
                WHERE kind IN ('task_completed', 'task_failed', 'approval_required');
            CREATE INDEX task_events_approvals ON task_events (tenant, revision DESC, ordinal DESC)
                WHERE kind = 'approval_required';

            CREATE TABLE notifications_read (
                tenant text COLLATE "C" NOT NULL,
                reader text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                revision bigint NOT NULL,
                ordinal integer NOT NULL,
                read_at timestamptz NOT NULL DEFAULT now(),
                PRIMARY KEY (tenant, reader, revision, ordinal),
                FOREIGN KEY (tenant, task_id, revision, ordinal) REFERENCES task_events ON DELETE CASCADE
            );
            """#)
}
