-- Adds the tasks :first to :last, as copies of the one real task :'original' with generated attributes.
-- Each has 1 of 12 types with its agent, 1 of 200 users, 1 of 10 priorities, and a time in the last 60 days. 90 % are
-- completed. Its text has "report", the 2 words of its type, its number and 8 of 5,000 Zipf-distributed words.
SELECT setseed(:first / 1e9);
SET maintenance_work_mem = '512MB';
CREATE TEMPORARY TABLE generated AS
    SELECT n, 'task_' || lpad(n::text, 26, '0') AS task_id, 'type' || kind AS task_type, 'agent' || kind AS agent,
        'user' || floor(200 * random() ^ 2) AS created_by, 1 + floor(10 * random()) AS priority,
        CASE WHEN n % 10 > 0 THEN 'completed' WHEN n % 50 > 0 THEN 'failed' ELSE 'cancelled' END AS status,
        now() - interval '60 days' * random() AS at, floor(exp(3 + 8 * random()))::bigint AS duration,
        floor(1e6 * random())::integer AS quality,
        ARRAY['report', 'check' || chr(97 + kind), 'scan' || chr(97 + kind), n::text] || ARRAY(
            SELECT 'w' || floor(exp(random() * ln(5000))) || 'x' FROM generate_series(1, 8) WHERE n > 0) AS words
    FROM (SELECT n, floor(12 * random() ^ 2)::integer AS kind FROM generate_series(:first, :last) n) s;

-- Building the indexes afterwards is several times faster.
CREATE TEMPORARY TABLE dropped AS
    SELECT indexrelid::regclass::text AS name, pg_get_indexdef(indexrelid) AS definition FROM pg_index
    WHERE indrelid IN ('tasks'::regclass, 'task_executions'::regclass) AND NOT indisunique;
SELECT 'DROP INDEX ' || name FROM dropped \gexec

INSERT INTO tasks (
    tenant, task_id, revision, title, description, task_type, parameters, priority, status, strategy, plan, depends_on,
    assigned_agents, result, output, summary, quality_ppm, duration_milliseconds, execution_metadata, created_at, updated_at,
    started_at, completed_at, created_by, search, content_bytes)
SELECT o.tenant, g.task_id, o.revision, array_to_string(g.words[:4], ' '), array_to_string(g.words[5:], ' '), g.task_type,
    o.parameters, g.priority, g.status, o.strategy, o.plan, '{}', ARRAY[g.agent], '{"summary":"Done."}', 'Done.', 'Done.', g.quality,
    g.duration, o.execution_metadata - 'selection', g.at, g.at, g.at, g.at + g.duration * interval '1 ms', g.created_by,
    array_to_tsvector(g.words), 100
FROM generated g, tasks o WHERE o.task_id = :'original' ORDER BY g.at;

INSERT INTO task_executions (
    tenant, task_id, step, attempt, revision, step_id, agent, status, result, input_tokens, output_tokens, cost_micro_usd,
    started_at, completed_at, duration_milliseconds, quality_ppm)
SELECT o.tenant, g.task_id, 0, 1, o.revision, o.step_id, g.agent, replace(g.status, 'cancelled', 'interrupted'),
    '{"summary":"Done."}', g.n % 1000, g.n % 100, g.n % 5000, g.at, g.at + g.duration * interval '1 ms', g.duration, g.quality
FROM generated g, task_executions o WHERE o.task_id = :'original' ORDER BY g.at;

SELECT definition FROM dropped \gexec
