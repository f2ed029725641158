-- Adds :tasks tasks of the last 30 days, with only the columns that trends read. Each has 1 of 12 agents, of which agent0
-- has 29 %, and 1 of 10 teams. Every third day has a new version, and 10 % of the runs are on the next one. There are 2
-- models. 5 % of the runs fail, and 10 % have a score.
SELECT setseed(0);
CREATE TEMPORARY TABLE generated AS
    SELECT 'task_' || lpad(n::text, 26, '0') AS task_id, 'agent' || floor(12 * random() ^ 2) AS agent,
        'team' || floor(10 * random()) AS team, CASE WHEN random() < 0.05 THEN 'failed' ELSE 'completed' END AS status,
        now() - interval '30 days' * (1 - n::float8 / :tasks) AS at, 'model' || (n - 1) * 2 / :tasks AS model,
        'v' || (n - 1) * 10 / :tasks + (random() < 0.1)::integer AS version
    FROM generate_series(1, :tasks) n;

-- Trends use neither these indexes nor the other rollups, and both would take most of the time.
SELECT 'DROP INDEX ' || indexrelid::regclass FROM pg_index
    WHERE indrelid IN ('tasks'::regclass, 'task_executions'::regclass) AND NOT indisunique \gexec
ALTER TABLE tasks DISABLE TRIGGER tasks_added;
ALTER TABLE task_executions DISABLE TRIGGER executions_added;

INSERT INTO tasks (
    tenant, task_id, revision, title, description, task_type, priority, status, strategy, plan, depends_on,
    assigned_agents, execution_metadata, created_at, updated_at, created_by, search, content_bytes)
SELECT 'default', task_id, 1, '', '', agent, 5, status, 'auto', '[]', '{}', '{}', jsonb_build_object('team', team), at, at,
    'user', '', 0
FROM generated;

INSERT INTO task_executions (
    tenant, task_id, step, attempt, revision, step_id, agent, status, input_tokens, output_tokens, cost_micro_usd,
    completed_at, duration_milliseconds, worker_version, model)
SELECT 'default', task_id, 0, 1, 1, 'step', agent, status, 1000 * random(), 100 * random(), 5000 * random(), at,
    exp(3 + 8 * random()), version, model
FROM generated;

INSERT INTO task_scores (tenant, task_id, name, run_attempt, score_ppm, comment, given_by, given_at)
SELECT 'default', task_id, 'accuracy', 1, 1e6 * random(), '', 'user', at FROM generated WHERE random() < 0.1;
