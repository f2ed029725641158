import Postgres

extension StorageSchema {
    /// The usage ledger.
    static let usage = PostgresMigration(
        number: 17, name: "usage",
        sql: #"""
            -- What many calls have in common. The ID is a hash of the texts, and an empty text stands for none.
            CREATE TABLE usage_series (
                series bigint PRIMARY KEY,
                tenant text COLLATE "C" NOT NULL,
                user_name text COLLATE "C" NOT NULL,
                key_id text COLLATE "C" NOT NULL,
                team text COLLATE "C" NOT NULL,
                agent text COLLATE "C" NOT NULL,
                model text COLLATE "C" NOT NULL,
                provider text COLLATE "C" NOT NULL,
                status text COLLATE "C" NOT NULL,
                tags text[] COLLATE "C" NOT NULL,
                -- All calls of the series ended within these days.
                used_from timestamptz NOT NULL,
                used_until timestamptz NOT NULL
            );

            CREATE TABLE usage_calls (
                ended_at timestamptz NOT NULL,
                call_id bigint NOT NULL,
                series bigint NOT NULL,
                cost_micro_usd bigint NOT NULL,
                input_tokens integer NOT NULL,
                output_tokens integer NOT NULL,
                cached_input_tokens integer NOT NULL,
                cache_write_tokens integer NOT NULL,
                reasoning_tokens integer NOT NULL,
                latency_ms integer NOT NULL,
                task_id text COLLATE "C",
                PRIMARY KEY (ended_at, call_id)
            );
            CREATE INDEX usage_calls_by_task ON usage_calls (task_id) WHERE task_id IS NOT NULL;

            -- Sums of usage_calls, written in the same transaction. Partitions keep the rows of a span on few pages.
            CREATE TABLE usage_rollups (
                span_seconds bigint NOT NULL,
                -- 0: by all attributes; 1: by user, key, team and tags; 2: by the others.
                summary bigint NOT NULL,
                starts_at timestamptz NOT NULL,
                series bigint NOT NULL,
                calls bigint NOT NULL,
                cost_micro_usd bigint NOT NULL,
                input_tokens bigint NOT NULL,
                output_tokens bigint NOT NULL,
                cached_input_tokens bigint NOT NULL,
                cache_write_tokens bigint NOT NULL,
                reasoning_tokens bigint NOT NULL
            ) PARTITION BY LIST (span_seconds);
            -- Not a primary key, because pg_restore --clean cannot drop those of the partitions.
            CREATE UNIQUE INDEX usage_rollups_key ON usage_rollups (span_seconds, summary, starts_at, series);
            CREATE TABLE usage_rollups_1m PARTITION OF usage_rollups FOR VALUES IN (60) WITH (fillfactor = 85);
            CREATE TABLE usage_rollups_1h PARTITION OF usage_rollups FOR VALUES IN (3600) WITH (fillfactor = 85);
            CREATE TABLE usage_rollups_6h PARTITION OF usage_rollups FOR VALUES IN (21600) WITH (fillfactor = 85);
            CREATE TABLE usage_rollups_1d PARTITION OF usage_rollups FOR VALUES IN (86400) WITH (fillfactor = 85);
            CREATE TABLE usage_rollups_8d PARTITION OF usage_rollups FOR VALUES IN (691200) WITH (fillfactor = 85);
            """#)
}
