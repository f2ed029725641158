import Postgres

extension StorageSchema {
    /// The journals of tasks, what a resume needs, and workers' large values.
    static let journal = PostgresMigration(
        number: 14, name: "journal",
        sql: #"""
            CREATE TABLE task_journal (
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                started_at timestamptz NOT NULL,
                entry_id text COLLATE "C" NOT NULL,
                ended_at timestamptz,
                kind text COLLATE "C" NOT NULL,
                step bigint,
                -- Two JSON objects. The content is for those who may control or approve the task.
                fields text NOT NULL,
                content text,
                PRIMARY KEY (tenant, task_id, started_at, entry_id)
            );

            -- The unredacted checkpoints and steps of tasks that can be resumed.
            CREATE TABLE task_resumes (
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                part bigint NOT NULL,
                -- Empty if the cluster has no keyring.
                key_id text COLLATE "C" NOT NULL,
                data bytea NOT NULL,
                expires_at timestamptz NOT NULL,
                PRIMARY KEY (tenant, task_id, part)
            );
            CREATE INDEX task_resumes_by_expiry ON task_resumes (expires_at);
            ALTER TABLE task_resumes ALTER COLUMN data SET STORAGE EXTERNAL;

            -- The name of a checkpoint or a result is the ID of its task.
            ALTER TABLE files DROP CONSTRAINT files_kind_check,
                ADD CONSTRAINT files_kind_check CHECK (kind IN ('upload', 'findings', 'checkpoint', 'result'));
            DROP INDEX files_by_owner;
            CREATE INDEX files_by_owner ON files (tenant, owner) WHERE kind <> 'findings';
            CREATE INDEX files_by_task ON files (tenant, name) WHERE kind IN ('checkpoint', 'result');

            CREATE OR REPLACE FUNCTION delete_task_references(owner_tenant text, ids text[])
            RETURNS void LANGUAGE plpgsql AS $$
            BEGIN
                IF cardinality(ids) = 0 THEN RETURN; END IF;
                DELETE FROM integration_deliveries WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_feedback WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM ml_training_data WHERE tenant = owner_tenant AND task_id IN (SELECT unnest(ids));
                DELETE FROM task_journal WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_resumes WHERE tenant = owner_tenant AND task_id = ANY (ids);
                -- Their bytes are removed later, so that a large value does not hold up the projection.
                UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch'
                    WHERE kind IN ('checkpoint', 'result') AND tenant = owner_tenant AND name = ANY (ids);
            END $$;
            """#)
}
