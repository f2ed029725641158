import Postgres

extension StorageSchema {
    /// Counts and statistics that need no scan of the tasks.
    ///
    /// Triggers append every change of a task or an execution to `rollup_changes`, and `fold_rollups` moves the changes into
    /// the sums. A reader adds the two, so a result never lags. In a key, the empty text stands for all values.
    static let rollups = PostgresMigration(
        number: 10, name: "rollups",
        sql: #"""
            CREATE TABLE rollup_changes (
                -- 1 for a row's new version, -1 for its old one.
                sign integer NOT NULL,
                is_execution boolean NOT NULL,
                tenant text COLLATE "C" NOT NULL,
                -- When the task was created, or the execution ended.
                at timestamptz NOT NULL,
                task_type text COLLATE "C" NOT NULL,
                agents text[] COLLATE "C" NOT NULL,
                status text COLLATE "C" NOT NULL,
                duration_milliseconds bigint,
                quality_ppm integer,
                input_tokens bigint,
                output_tokens bigint,
                cost_micro_usd bigint,
                -- Only for tasks.
                created_by text COLLATE "C",
                priority smallint,
                search tsvector
            ) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000);

            CREATE TABLE task_counts (
                tenant text COLLATE "C", created_by text COLLATE "C", agent text COLLATE "C", task_type text COLLATE "C",
                priority smallint, status text COLLATE "C", tasks bigint NOT NULL,
                PRIMARY KEY (tenant, created_by, agent, task_type, priority, status)
            ) WITH (fillfactor = 70);

            CREATE TABLE word_counts (
                tenant text COLLATE "C", word text COLLATE "C", status text COLLATE "C", tasks bigint NOT NULL,
                PRIMARY KEY (tenant, word, status)
            ) WITH (fillfactor = 90);

            -- There are minute rows only for all task types, and for tasks only for all agents.
            CREATE TABLE run_rollups (
                tenant text COLLATE "C", is_execution boolean, unit text COLLATE "C" CHECK (unit IN ('minute', 'hour', 'day')),
                task_type text COLLATE "C", agent text COLLATE "C", start timestamptz, status text COLLATE "C",
                runs bigint NOT NULL,
                quality_count bigint NOT NULL,
                quality_ppm numeric NOT NULL,
                input_tokens numeric NOT NULL,
                output_tokens numeric NOT NULL,
                cost_micro_usd numeric NOT NULL,
                -- A histogram of the completed runs: BIN:RUNS pairs, separated by spaces.
                durations text,
                PRIMARY KEY (tenant, is_execution, unit, task_type, start, agent, status)
            ) WITH (fillfactor = 80);

            -- Exact below 64 ms. Above, each bin is 4 % wider than the one before.
            CREATE FUNCTION duration_bin(milliseconds bigint) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
                SELECT CASE WHEN milliseconds < 64 THEN milliseconds::integer
                    ELSE 64 + floor(ln(milliseconds::double precision / 64) / ln(1.04::double precision))::integer END
            $$;

            -- Adds up the pairs of each bin.
            CREATE FUNCTION histogram_sum(histogram text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT AS $$
            BEGIN
                RETURN (
                    SELECT string_agg(s.bin || ':' || s.runs, ' ') FROM (
                        SELECT split_part(pair, ':', 1)::integer AS bin, sum(split_part(pair, ':', 2)::bigint) AS runs
                        FROM unnest(string_to_array(nullif(histogram, ''), ' ')) pair GROUP BY 1) s
                    WHERE s.runs <> 0);
            END $$;

            CREATE FUNCTION note_task_change() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                IF TG_OP <> 'INSERT' THEN INSERT INTO rollup_changes VALUES (-1, \#(taskChange("OLD"))); END IF;
                IF TG_OP <> 'DELETE' THEN
                    INSERT INTO rollup_changes VALUES (1, \#(taskChange("NEW")));
                    RETURN NULL;
                END IF;
                -- While their task, and so their task type, is still there.
                DELETE FROM task_executions WHERE tenant = OLD.tenant AND task_id = OLD.task_id;
                RETURN OLD;
            END $$;
            CREATE TRIGGER tasks_written AFTER INSERT OR UPDATE ON tasks FOR EACH ROW EXECUTE FUNCTION note_task_change();
            CREATE TRIGGER tasks_deleted BEFORE DELETE ON tasks FOR EACH ROW EXECUTE FUNCTION note_task_change();

            -- Only the unique index has the order of these lookups. For a plain equality, a plan that is made while the table is
            -- empty may use an index that ends with task_id, and read all of it for every row.
            CREATE FUNCTION note_execution_change() RETURNS trigger LANGUAGE plpgsql SET enable_sort = off AS $$
            BEGIN
                IF TG_OP <> 'INSERT' AND OLD.status <> 'running' AND OLD.completed_at IS NOT NULL THEN
                    INSERT INTO rollup_changes SELECT -1, \#(executionChange("OLD"))
                        FROM (
                            SELECT tenant, task_id, task_type FROM tasks WHERE (tenant, task_id) >= (OLD.tenant, OLD.task_id)
                            ORDER BY tenant, task_id LIMIT 1
                        ) t WHERE t.tenant = OLD.tenant AND t.task_id = OLD.task_id;
                END IF;
                IF TG_OP <> 'DELETE' AND NEW.status <> 'running' AND NEW.completed_at IS NOT NULL THEN
                    INSERT INTO rollup_changes SELECT 1, \#(executionChange("NEW"))
                        FROM (
                            SELECT tenant, task_id, task_type FROM tasks WHERE (tenant, task_id) >= (NEW.tenant, NEW.task_id)
                            ORDER BY tenant, task_id LIMIT 1
                        ) t WHERE t.tenant = NEW.tenant AND t.task_id = NEW.task_id;
                END IF;
                RETURN NULL;
            END $$;
            CREATE TRIGGER executions_changed AFTER INSERT OR UPDATE OR DELETE ON task_executions
                FOR EACH ROW EXECUTE FUNCTION note_execution_change();

            -- Moves some changes into the sums, and returns how many. A sum may be negative until all have been moved.
            CREATE FUNCTION fold_rollups(batch integer) RETURNS bigint LANGUAGE plpgsql SET jit = off SET work_mem = '32MB' AS $$
            DECLARE
                folded bigint;
                empty_counts tid[];
                empty_words tid[];
                empty_runs tid[];
            BEGIN
                IF NOT pg_try_advisory_xact_lock('rollup_changes'::regclass::integer, 0) THEN RETURN 0; END IF;
                WITH taken AS (
                    DELETE FROM rollup_changes WHERE ctid = ANY (ARRAY(SELECT ctid FROM rollup_changes LIMIT batch)) RETURNING *
                ), counts AS (
                    INSERT INTO task_counts AS c
                    SELECT t.tenant, creator, agent, t.task_type, t.priority, t.status, sum(t.tasks) FROM (
                        SELECT tenant, created_by, agents, task_type, priority, status, sum(sign) AS tasks
                        FROM taken WHERE NOT is_execution GROUP BY 1, 2, 3, 4, 5, 6) t,
                        unnest(array_remove(ARRAY[t.created_by], '') || ''::text) creator,
                        unnest(array_remove(t.agents, '') || ''::text) agent
                    GROUP BY 1, 2, 3, 4, 5, 6 HAVING sum(t.tasks) <> 0
                    ON CONFLICT ON CONSTRAINT task_counts_pkey DO UPDATE SET tasks = c.tasks + excluded.tasks
                    RETURNING ctid, tasks
                ), words AS (
                    INSERT INTO word_counts AS c
                    SELECT t.tenant, word COLLATE "C", t.status, sum(t.sign) FROM taken t, unnest(tsvector_to_array(t.search)) word
                    GROUP BY 1, 2, 3 HAVING sum(t.sign) <> 0
                    ON CONFLICT ON CONSTRAINT word_counts_pkey DO UPDATE SET tasks = c.tasks + excluded.tasks
                    RETURNING ctid, tasks
                ), minutes AS (
                    SELECT tenant, is_execution, date_trunc('minute', at, 'UTC') AS start, task_type, agents, status,
                        sum(sign) AS runs, sum(sign) FILTER (WHERE quality_ppm IS NOT NULL) AS quality_count,
                        sum(sign * quality_ppm) AS quality_ppm, sum(sign * input_tokens) AS input_tokens,
                        sum(sign * output_tokens) AS output_tokens, sum(sign * cost_micro_usd) AS cost_micro_usd,
                        string_agg(duration_bin(duration_milliseconds) || ':' || sign, ' ')
                            FILTER (WHERE status = 'completed') AS durations
                    FROM taken GROUP BY 1, 2, 3, 4, 5, 6
                ), runs AS (
                    INSERT INTO run_rollups AS r
                    SELECT m.tenant, m.is_execution, unit, kind, agent, date_trunc(unit, m.start, 'UTC'), m.status, sum(m.runs),
                        coalesce(sum(m.quality_count), 0), coalesce(sum(m.quality_ppm), 0), coalesce(sum(m.input_tokens), 0),
                        coalesce(sum(m.output_tokens), 0), coalesce(sum(m.cost_micro_usd), 0),
                        histogram_sum(string_agg(m.durations, ' '))
                    FROM minutes m, unnest(ARRAY['minute', 'hour', 'day']) unit,
                        unnest(array_remove(ARRAY[m.task_type], '') || ''::text) kind,
                        unnest(CASE WHEN m.is_execution THEN m.agents ELSE array_remove(m.agents, '') || ''::text END) agent
                    WHERE unit <> 'minute' OR kind = '' AND (m.is_execution OR agent = '')
                    GROUP BY 1, 2, 3, 4, 5, 6, 7
                    ON CONFLICT ON CONSTRAINT run_rollups_pkey DO UPDATE SET
                        runs = r.runs + excluded.runs, quality_count = r.quality_count + excluded.quality_count,
                        quality_ppm = r.quality_ppm + excluded.quality_ppm, input_tokens = r.input_tokens + excluded.input_tokens,
                        output_tokens = r.output_tokens + excluded.output_tokens,
                        cost_micro_usd = r.cost_micro_usd + excluded.cost_micro_usd,
                        durations = histogram_sum(nullif(concat_ws(' ', r.durations, excluded.durations), ''))
                    RETURNING ctid, durations IS NULL
                        AND (runs, quality_count, quality_ppm, input_tokens, output_tokens, cost_micro_usd) = (0, 0, 0, 0, 0, 0)
                        AS is_empty
                )
                SELECT (SELECT count(*) FROM taken), ARRAY(SELECT ctid FROM counts WHERE tasks = 0),
                    ARRAY(SELECT ctid FROM words WHERE tasks = 0), ARRAY(SELECT ctid FROM runs WHERE is_empty)
                    INTO folded, empty_counts, empty_words, empty_runs;
                DELETE FROM task_counts WHERE ctid = ANY (empty_counts);
                DELETE FROM word_counts WHERE ctid = ANY (empty_words);
                DELETE FROM run_rollups WHERE ctid = ANY (empty_runs);
                RETURN folded;
            END $$;

            INSERT INTO rollup_changes SELECT 1, \#(taskChange("t")) FROM tasks t;
            INSERT INTO rollup_changes SELECT 1, \#(executionChange("e"))
                FROM task_executions e JOIN tasks t USING (tenant, task_id)
                WHERE e.status <> 'running' AND e.completed_at IS NOT NULL;
            """#)

    // Both are part of the migration's text, so they never change.

    static func taskChange(_ row: String) -> String {
        """
        false, \(row).tenant, \(row).created_at, \(row).task_type, \(row).assigned_agents, \(row).status, \
        \(row).duration_milliseconds, \(row).quality_ppm, (\(row).execution_metadata -> 'tokens' ->> 'input')::bigint, \
        (\(row).execution_metadata -> 'tokens' ->> 'output')::bigint, (\(row).execution_metadata ->> 'cost_micro_usd')::bigint, \
        \(row).created_by, \(row).priority, \(row).search
        """
    }

    static func executionChange(_ row: String) -> String {
        """
        true, \(row).tenant, \(row).completed_at, t.task_type, ARRAY[\(row).agent], \(row).status, \
        \(row).duration_milliseconds, \(row).quality_ppm, \(row).input_tokens, \(row).output_tokens, \(row).cost_micro_usd
        """
    }
}
