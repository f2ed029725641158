import Postgres

extension StorageSchema {
    /// Makes writing a batch of tasks cheaper. It changes no rows.
    static let throughput = PostgresMigration(
        number: 13, name: "throughput",
        sql: #"""
            -- An execution is written in the transaction of its task, and the trigger tasks_deleted deletes it. The key's
            -- check cost a query for each row, and on a new database a scan of a whole index.
            ALTER TABLE task_executions DROP CONSTRAINT task_executions_tenant_task_id_fkey;

            -- A search reads at most 16 pages of pending entries.
            ALTER INDEX tasks_search SET (fastupdate = on, gin_pending_list_limit = 128);
            ALTER INDEX tasks_assigned_agents SET (fastupdate = on, gin_pending_list_limit = 128);

            -- A small result stays in its row, and two such rows fit a page.
            ALTER TABLE tasks SET (toast_tuple_target = 4032);
            ALTER TABLE task_executions SET (toast_tuple_target = 4032);
            DO $$ BEGIN
                IF EXISTS (SELECT FROM pg_settings WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals)) THEN
                    EXECUTE 'ALTER TABLE tasks ALTER result SET COMPRESSION lz4, ALTER parameters SET COMPRESSION lz4,
                        ALTER output SET COMPRESSION lz4, ALTER spec SET COMPRESSION lz4,
                        ALTER execution_metadata SET COMPRESSION lz4';
                    EXECUTE 'ALTER TABLE task_executions ALTER result SET COMPRESSION lz4';
                END IF;
            END $$;

            -- New rows enter the rollups once for each statement.
            DROP TRIGGER tasks_written ON tasks;
            CREATE TRIGGER tasks_written AFTER UPDATE ON tasks FOR EACH ROW EXECUTE FUNCTION note_task_change();
            CREATE FUNCTION note_new_tasks() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                INSERT INTO rollup_changes SELECT 1, \#(taskChange("t")) FROM added t;
                RETURN NULL;
            END $$;
            CREATE TRIGGER tasks_added AFTER INSERT ON tasks REFERENCING NEW TABLE AS added
                FOR EACH STATEMENT EXECUTE FUNCTION note_new_tasks();

            DROP TRIGGER executions_changed ON task_executions;
            CREATE TRIGGER executions_changed AFTER UPDATE OR DELETE ON task_executions
                FOR EACH ROW EXECUTE FUNCTION note_execution_change();
            -- The lookup is that of note_execution_change.
            CREATE FUNCTION note_new_executions() RETURNS trigger LANGUAGE plpgsql SET enable_sort = off SET jit = off AS $$
            BEGIN
                INSERT INTO rollup_changes SELECT 1, \#(executionChange("e"))
                    FROM added e, LATERAL (
                        SELECT tenant, task_id, task_type FROM tasks WHERE (tenant, task_id) >= (e.tenant, e.task_id)
                        ORDER BY tenant, task_id LIMIT 1
                    ) t
                    WHERE t.tenant = e.tenant AND t.task_id = e.task_id AND e.status <> 'running' AND e.completed_at IS NOT NULL;
                RETURN NULL;
            END $$;
            CREATE TRIGGER executions_added AFTER INSERT ON task_executions REFERENCING NEW TABLE AS added
                FOR EACH STATEMENT EXECUTE FUNCTION note_new_executions();
            """#)
}
