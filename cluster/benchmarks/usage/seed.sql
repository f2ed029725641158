-- Stores :calls calls over 60 days, spread evenly over 200 users in 20 teams. Each user has two keys with their own
-- tags, and uses three of 12 models. One call in 50 fails.
INSERT INTO usage_series
SELECT n, 'default', 'user' || n % 200, 'key' || n % 400, 'team' || n % 20,
    CASE WHEN n % 400 < 100 THEN 'agent' || n % 400 % 12 ELSE '' END,
    'model' || (n % 200 + n / 400 % 3) % 12, 'provider' || (n % 200 + n / 400 % 3) % 4,
    CASE WHEN n < 1200 THEN 'completed' ELSE 'server_error' END,
    ARRAY['env' || n / 200 % 2, 'project' || n % 50], now() - interval '61 days', now() + interval '1 day'
FROM generate_series(0, 2399) AS n;

SELECT setseed(0.5);
INSERT INTO usage_calls
SELECT now() - interval '60 days' * (1 - n::float8 / :calls), n,
    floor(random() * 1200) + CASE WHEN n % 50 = 0 THEN 1200 ELSE 0 END,
    random() * 50000, 2000 + random() * 20000, random() * 2000, 1000, 500, 0, random() * 9000,
    CASE WHEN n % 4 = 0 THEN 'task' || n / 40 END
FROM generate_series(1, :calls) AS n;

-- Each series with the two summaries that nodes keep of it.
CREATE TEMPORARY TABLE targets AS
SELECT series, summary, hashtextextended(reduced::text, 0) AS target, user_name_, key_, team_, agent_, model_, provider_,
    status_, tags_
FROM usage_series, LATERAL (VALUES
    (1, user_name, key_id, team, '', '', '', replace(status, 'server_error', 'failed'), tags),
    (2, '', '', '', agent, model, provider, status, '{}')
) AS reduced (summary, user_name_, key_, team_, agent_, model_, provider_, status_, tags_);
INSERT INTO usage_series
SELECT DISTINCT target, tenant, user_name_, key_, team_, agent_, model_, provider_, status_, tags_, used_from, used_until
FROM targets JOIN usage_series USING (series);

SET work_mem = '256MB';
INSERT INTO usage_rollups
SELECT span, 0, date_bin(span * interval '1 second', ended_at, 'epoch'), series, count(*), sum(cost_micro_usd),
    sum(input_tokens), sum(output_tokens), sum(cached_input_tokens), sum(cache_write_tokens), sum(reasoning_tokens)
FROM usage_calls, unnest(ARRAY[60, 3600, 21600, 86400, 691200]) AS span
GROUP BY 1, 3, 4 ORDER BY min(ended_at);

INSERT INTO usage_rollups
SELECT span_seconds, targets.summary, starts_at, target, sum(calls), sum(cost_micro_usd), sum(input_tokens),
    sum(output_tokens), sum(cached_input_tokens), sum(cache_write_tokens), sum(reasoning_tokens)
FROM usage_rollups JOIN targets USING (series) WHERE span_seconds >= 21600
GROUP BY 1, 2, 3, 4 ORDER BY starts_at, random();
