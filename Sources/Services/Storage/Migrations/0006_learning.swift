import Postgres

extension StorageSchema {
    /// Copies of the state's examples, feedback and model checkpoints. The state has only the newest of each.
    static let learning = PostgresMigration(
        number: 6, name: "learning",
        sql: #"""
            -- Numbers repeat after a restore from backup; revisions do not.
            CREATE TABLE ml_training_data (
                revision bigint NOT NULL,
                number bigint NOT NULL,
                kind text COLLATE "C" NOT NULL
                    CHECK (kind IN ('completed', 'failed', 'timed_out', 'feedback', 'agent_changed')),
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                task_type text COLLATE "C" NOT NULL,
                agent text COLLATE "C" NOT NULL,
                created_by text COLLATE "C" NOT NULL,
                provider text COLLATE "C" NOT NULL,
                score_ppm integer,
                previous_ppm integer,
                input_bytes bigint NOT NULL,
                load_permille bigint NOT NULL,
                open_breakers_permille bigint NOT NULL,
                step integer NOT NULL,
                plan_steps integer NOT NULL,
                description_bytes integer NOT NULL,
                priority integer NOT NULL,
                duration_microseconds bigint NOT NULL,
                tokens bigint NOT NULL,
                cost_micro_usd bigint NOT NULL,
                arrived_at timestamptz NOT NULL,
                recorded_at timestamptz NOT NULL,
                PRIMARY KEY (revision, number)
            );

            CREATE TABLE ml_models (
                revision bigint PRIMARY KEY,
                generation bigint NOT NULL,
                through_example bigint NOT NULL,
                version text GENERATED ALWAYS AS (generation::text || '.' || through_example::text) STORED,
                models bytea NOT NULL,
                created_at timestamptz NOT NULL
            );

            CREATE TABLE task_feedback (
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                run_attempt bigint NOT NULL,
                score_ppm integer NOT NULL CHECK (score_ppm BETWEEN 0 AND 1000000),
                comment text NOT NULL,
                given_by text COLLATE "C" NOT NULL,
                given_at timestamptz NOT NULL,
                PRIMARY KEY (tenant, task_id)
            );
            """#)
}
