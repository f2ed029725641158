extension StorageSchema {
    /// Part of migration 20: named scores, and the sums behind the trends of agents.
    ///
    /// Triggers only queue the ID of a changed task. `fold_trends` replaces that task's samples and adds the difference
    /// to the sums, so the order and the repetition of writes do not matter.
    static let trendTables: String = #"""

        ALTER TABLE task_executions
            ADD worker_version text COLLATE "C" NOT NULL DEFAULT '',
            ADD agent_model text COLLATE "C" NOT NULL DEFAULT '',
            ADD prompt_digest text COLLATE "C" NOT NULL DEFAULT '',
            -- Also true for a step that a resume or its task's failure has left interrupted.
            ADD has_failed boolean NOT NULL DEFAULT false;

        -- The overall score is in task_feedback.
        CREATE TABLE task_scores (
            LIKE task_feedback INCLUDING CONSTRAINTS,
            name text COLLATE "C" NOT NULL,
            PRIMARY KEY (tenant, task_id, name)
        );

        CREATE TABLE trend_changes (tenant text COLLATE "C" NOT NULL, task_id text COLLATE "C" NOT NULL)
            WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000);

        -- What each task has added to the sums: a row for each run, and one for each score and agent.
        CREATE TABLE trend_samples (
            tenant text COLLATE "C" NOT NULL,
            task_id text COLLATE "C" NOT NULL,
            created_by text COLLATE "C" NOT NULL,
            -- Who sees it: '' for all tasks, and team:NAME or user:NAME.
            audiences text[] COLLATE "C" NOT NULL,
            agent text COLLATE "C" NOT NULL,
            at timestamptz NOT NULL,
            version text COLLATE "C" NOT NULL,
            model text COLLATE "C" NOT NULL,
            prompt text COLLATE "C" NOT NULL,
            -- Empty for a run.
            score text COLLATE "C" NOT NULL,
            failures integer NOT NULL,
            tokens numeric NOT NULL,
            cost_micro_usd bigint NOT NULL,
            -- The score in millionths, or the cost of a completed run.
            value numeric NOT NULL,
            duration_bin integer
        );
        CREATE INDEX trend_samples_task ON trend_samples (task_id);
        CREATE INDEX trend_samples_at ON trend_samples (at);

        CREATE TABLE trend_rollups (
            tenant text COLLATE "C", unit text COLLATE "C", audience text COLLATE "C", agent text COLLATE "C",
            start timestamptz, version text COLLATE "C", model text COLLATE "C", prompt text COLLATE "C",
            score text COLLATE "C",
            samples bigint NOT NULL,
            failures bigint NOT NULL,
            tokens numeric NOT NULL,
            cost_micro_usd numeric NOT NULL,
            value numeric NOT NULL,
            squares numeric NOT NULL,
            -- As in run_rollups.
            durations text,
            PRIMARY KEY (tenant, unit, audience, agent, start, version, model, prompt, score)
        ) WITH (fillfactor = 80);

        CREATE FUNCTION note_trend_change() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            INSERT INTO trend_changes VALUES (coalesce(NEW.tenant, OLD.tenant), coalesce(NEW.task_id, OLD.task_id));
            RETURN NULL;
        END $$;
        CREATE FUNCTION note_new_runs() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            INSERT INTO trend_changes SELECT tenant, task_id FROM added WHERE status <> 'running';
            RETURN NULL;
        END $$;
        CREATE TRIGGER trends_added AFTER INSERT ON task_executions REFERENCING NEW TABLE AS added
            FOR EACH STATEMENT EXECUTE FUNCTION note_new_runs();
        CREATE TRIGGER trends_changed AFTER UPDATE OR DELETE ON task_executions
            FOR EACH ROW EXECUTE FUNCTION note_trend_change();
        CREATE TRIGGER trends_changed AFTER INSERT OR UPDATE ON task_feedback
            FOR EACH ROW EXECUTE FUNCTION note_trend_change();
        CREATE TRIGGER trends_changed AFTER INSERT OR UPDATE ON task_scores
            FOR EACH ROW EXECUTE FUNCTION note_trend_change();
        CREATE TRIGGER trends_reassigned AFTER UPDATE ON tasks FOR EACH ROW
            WHEN (OLD.execution_metadata -> 'assignee' IS DISTINCT FROM NEW.execution_metadata -> 'assignee')
            EXECUTE FUNCTION note_trend_change();

        -- The settings and the lookup of a task keep the plan on the right indexes, as in note_execution_change.
        CREATE FUNCTION samples_of_tasks(tenants text[], ids text[]) RETURNS SETOF trend_samples LANGUAGE sql STABLE
        SET enable_sort = off SET enable_seqscan = off AS $$
            WITH runs AS (
                SELECT t.tenant, t.task_id, t.created_by, t.audiences, e.*
                FROM unnest(tenants, ids) AS c (tenant, task_id), LATERAL (
                    SELECT tenant, task_id, created_by, CASE WHEN execution_metadata ? 'team'
                        THEN ARRAY['', 'team:' || (execution_metadata ->> 'team')]
                        ELSE array_remove(ARRAY[
                            '', 'user:' || created_by, 'user:' || nullif(execution_metadata ->> 'assignee', created_by)
                        ], NULL) END AS audiences
                    FROM tasks WHERE (tenant, task_id) >= (c.tenant, c.task_id) ORDER BY tenant, task_id LIMIT 1
                ) t, LATERAL (
                    SELECT agent, attempt, completed_at, worker_version, prompt_digest,
                        coalesce(nullif(agent_model, ''), model, '') AS model, status = 'completed' AS is_completed,
                        input_tokens::numeric + output_tokens AS tokens, cost_micro_usd, duration_milliseconds
                    FROM task_executions
                    WHERE tenant = c.tenant AND task_id = c.task_id AND completed_at IS NOT NULL
                        AND (status IN ('completed', 'failed') OR has_failed)
                        AND error_details ->> 'reason' IS DISTINCT FROM 'rejected'
                    ORDER BY step, attempt
                ) e WHERE t.tenant = c.tenant AND t.task_id = c.task_id
            )
            SELECT tenant, task_id, created_by, audiences, agent, completed_at, worker_version, model, prompt_digest, '',
                (NOT is_completed)::integer, tokens, cost_micro_usd, (cost_micro_usd * is_completed::integer)::numeric,
                CASE WHEN is_completed THEN duration_bin(duration_milliseconds) END
            FROM runs
            UNION ALL (
                -- A score belongs to each agent's last run before it.
                SELECT DISTINCT ON (tenant, task_id, agent, s.name) tenant, task_id, created_by, audiences, agent,
                    completed_at, worker_version, model, prompt_digest, s.name, 0, 0, 0, s.score_ppm, NULL::integer
                FROM runs r, LATERAL (
                    SELECT 'overall' AS name, score_ppm, run_attempt, given_at FROM task_feedback
                    WHERE tenant = r.tenant AND task_id = r.task_id
                    UNION ALL SELECT name, score_ppm, run_attempt, given_at FROM task_scores
                    WHERE tenant = r.tenant AND task_id = r.task_id OFFSET 0
                ) s WHERE r.attempt >= s.run_attempt AND r.completed_at <= s.given_at
                ORDER BY tenant, task_id, agent, s.name, completed_at DESC)
        $$;

        -- Applies some of the queued changes, and returns how many.
        CREATE FUNCTION fold_trends(batch integer) RETURNS bigint LANGUAGE plpgsql
        SET jit = off SET work_mem = '32MB' SET enable_seqscan = off AS $$
        DECLARE
            folded bigint;
            tenants text[];
            ids text[];
            emptied tid[];
        BEGIN
            IF NOT pg_try_advisory_xact_lock('trend_changes'::regclass::integer, 0) THEN RETURN 0; END IF;
            WITH taken AS (
                DELETE FROM trend_changes WHERE ctid = ANY (ARRAY(SELECT ctid FROM trend_changes LIMIT batch)) RETURNING *
            )
            SELECT sum(changes), array_agg(tenant), array_agg(task_id) INTO folded, tenants, ids
                FROM (SELECT tenant, task_id, count(*) AS changes FROM taken GROUP BY 1, 2) t;
            IF folded IS NULL THEN RETURN 0; END IF;
            WITH removed AS (
                DELETE FROM trend_samples WHERE ctid = ANY (ARRAY(
                    SELECT s.ctid FROM unnest(tenants, ids) AS c (tenant, task_id), LATERAL (
                        SELECT ctid FROM trend_samples WHERE tenant = c.tenant AND task_id = c.task_id OFFSET 0) s))
                RETURNING -1 AS sign, *
            ), added AS (
                INSERT INTO trend_samples SELECT * FROM samples_of_tasks(tenants, ids) RETURNING 1 AS sign, *
            ), minutes AS (
                SELECT tenant, audiences, agent, date_bin('1 minute', at, 'epoch') AS start, version, model, prompt, score,
                    sum(sign) AS samples, sum(sign * failures) AS failures, sum(sign * tokens) AS tokens,
                    sum(sign * cost_micro_usd) AS cost, sum(sign * value) AS value, sum(sign * value * value) AS squares,
                    string_agg(duration_bin || ':' || sign, ' ') AS durations
                FROM (TABLE removed UNION ALL TABLE added) s GROUP BY 1, 2, 3, 4, 5, 6, 7, 8
            ), written AS (
                INSERT INTO trend_rollups AS r
                SELECT tenant, unit, audience, agent, date_trunc(unit, start, 'UTC'), version, model, prompt, score,
                    sum(samples), sum(failures), sum(tokens), sum(cost), sum(value), sum(squares),
                    histogram_sum(string_agg(durations, ' '))
                FROM minutes, unnest(ARRAY['minute', 'hour', 'day']) unit, unnest(audiences) audience
                GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9
                ON CONFLICT ON CONSTRAINT trend_rollups_pkey DO UPDATE SET
                    samples = r.samples + excluded.samples, failures = r.failures + excluded.failures,
                    tokens = r.tokens + excluded.tokens, cost_micro_usd = r.cost_micro_usd + excluded.cost_micro_usd,
                    value = r.value + excluded.value, squares = r.squares + excluded.squares,
                    durations = histogram_sum(nullif(concat_ws(' ', r.durations, excluded.durations), ''))
                RETURNING ctid, samples
            )
            SELECT ARRAY(SELECT ctid FROM written WHERE samples = 0) INTO emptied;
            DELETE FROM trend_rollups WHERE ctid = ANY (emptied);
            RETURN folded;
        END $$;

        INSERT INTO trend_changes SELECT tenant, task_id FROM tasks ORDER BY tenant, created_at DESC;
        """#
}
