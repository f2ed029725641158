import Postgres

extension StorageSchema {
    /// Deleting tasks, on request and by age. Every function here is called with the row of `projection` locked.
    static let deletion = PostgresMigration(
        number: 9, name: "deletion",
        sql: #"""
            -- Recent deletions, in the order of their commits. Other views of the tasks follow this feed.
            CREATE TABLE task_deletions (
                sequence bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                -- Both are null for a deletion by retention.
                revision bigint,
                deleted_by text,
                deleted_at timestamptz NOT NULL DEFAULT now()
            );
            CREATE INDEX task_deletions_task ON task_deletions (tenant, task_id);
            ALTER TABLE projection
                ADD COLUMN deletions_pruned_through bigint NOT NULL DEFAULT 0,
                -- Tasks that finished up to this time have no events.
                ADD COLUMN events_expired_through timestamptz NOT NULL DEFAULT '-infinity';

            -- Deletes what is written about tasks outside the task projection.
            CREATE FUNCTION delete_task_references(owner_tenant text, ids text[]) RETURNS void LANGUAGE plpgsql AS $$
            BEGIN
                IF cardinality(ids) = 0 THEN RETURN; END IF;
                DELETE FROM integration_deliveries WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_feedback WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM ml_training_data WHERE tenant = owner_tenant AND task_id IN (SELECT unnest(ids));
            END $$;

            -- The file with the findings that did not fit in a result.
            CREATE FUNCTION findings_file(result json) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
            BEGIN
                RETURN result #>> '{findings_list,id}';
            EXCEPTION WHEN data_exception OR program_limit_exceeded THEN
                RETURN NULL;
            END $$;

            CREATE FUNCTION delete_tasks(owner_tenant text, ids text[], revisions bigint[], actors text[])
            RETURNS void LANGUAGE plpgsql AS $$
            BEGIN
                DELETE FROM files f USING (
                    SELECT findings_file(e.result) AS file_id, t.created_by
                    FROM tasks t JOIN task_executions e USING (tenant, task_id)
                    WHERE t.tenant = owner_tenant AND t.task_id = ANY (ids) AND strpos(e.result::text, 'findings_list') > 0
                    OFFSET 0
                ) l WHERE f.file_id = l.file_id AND f.kind = 'findings' AND f.tenant = owner_tenant AND f.owner = l.created_by;
                DELETE FROM task_events WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM tasks WHERE tenant = owner_tenant AND task_id = ANY (ids);
                PERFORM delete_task_references(owner_tenant, ids);
                INSERT INTO task_deletions (tenant, task_id, revision, deleted_by)
                    SELECT owner_tenant, d.* FROM unnest(ids, revisions, actors) d;
            END $$;

            -- Without reading all tasks.
            CREATE FUNCTION task_tenants() RETURNS SETOF text LANGUAGE sql STABLE AS $$
                WITH RECURSIVE found (tenant) AS (
                    SELECT min(tenant) FROM tasks
                    UNION ALL SELECT (SELECT min(t.tenant) FROM tasks t WHERE t.tenant > found.tenant)
                    FROM found WHERE found.tenant IS NOT NULL
                ) SELECT tenant FROM found WHERE tenant IS NOT NULL
            $$;

            -- Deletes those of the tasks that finished before the cutoff, and returns how many.
            CREATE FUNCTION expire_tasks(owner_tenant text, candidates text[], cutoff timestamptz)
            RETURNS bigint LANGUAGE plpgsql AS $$
            DECLARE
                ids text[] := ARRAY(
                    SELECT task_id FROM (
                        SELECT task_id, completed_at FROM tasks WHERE tenant = owner_tenant AND task_id = ANY (candidates) OFFSET 0
                    ) t WHERE completed_at < cutoff);
            BEGIN
                IF cardinality(ids) > 0 THEN
                    PERFORM delete_tasks(owner_tenant, ids, NULL, NULL);
                    UPDATE projection SET updated_at = now();
                END IF;
                RETURN cardinality(ids);
            END $$;

            -- Deletes the events of the next tasks that finished before the cutoff, and returns how many tasks those were.
            CREATE FUNCTION expire_events(cutoff timestamptz, batch integer) RETURNS bigint LANGUAGE plpgsql AS $$
            DECLARE
                done timestamptz := (SELECT events_expired_through FROM projection);
                through timestamptz;
                cleared bigint;
            BEGIN
                SELECT max(s.completed_at), count(*) INTO through, cleared FROM (
                    SELECT t.completed_at FROM task_tenants() AS n (tenant), LATERAL (
                        SELECT completed_at FROM tasks
                        WHERE tenant = n.tenant COLLATE "C" AND completed_at > done AND completed_at < cutoff
                        ORDER BY completed_at LIMIT batch) t
                    ORDER BY t.completed_at LIMIT batch) s;
                IF cleared = 0 THEN RETURN 0; END IF;
                DELETE FROM task_events e USING tasks t
                    WHERE t.tenant = ANY (ARRAY(SELECT task_tenants())) AND t.completed_at > done AND t.completed_at <= through
                        AND e.tenant = t.tenant AND e.task_id = t.task_id;
                UPDATE projection SET events_expired_through = through;
                RETURN cleared;
            END $$;

            -- Forgets the oldest deletions before the cutoff, and returns how many.
            CREATE FUNCTION prune_deletions(cutoff timestamptz, batch integer) RETURNS bigint LANGUAGE plpgsql AS $$
            DECLARE
                through bigint := (
                    SELECT max(d.sequence) FROM (SELECT * FROM task_deletions ORDER BY sequence LIMIT batch) d
                    WHERE d.deleted_at < cutoff);
                pruned bigint;
            BEGIN
                DELETE FROM task_deletions WHERE sequence <= through;
                GET DIAGNOSTICS pruned = ROW_COUNT;
                IF pruned > 0 THEN UPDATE projection SET deletions_pruned_through = through; END IF;
                RETURN pruned;
            END $$;
            """#)
}
