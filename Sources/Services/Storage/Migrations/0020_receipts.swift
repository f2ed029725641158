import Postgres

extension StorageSchema {
    /// Records which of the nodes' direct writes the database has, and which it has lost. Indexes reassigned tasks.
    /// Adds fractions of a micro-dollar, estimates and the providers' request IDs to the usage ledger.
    /// Adds the tables of conversations, scores and trends, and those that count log lines against a quota.
    static let receipts = PostgresMigration(
        number: 20, name: "receipts",
        sql: #"""
            -- A writer is one run of a node. It numbers its items, and adds their numbers in their transaction.
            CREATE TABLE write_receipts (
                writer text COLLATE "C" NOT NULL,
                kind text COLLATE "C" NOT NULL,
                numbers int8multirange NOT NULL,
                PRIMARY KEY (writer, kind)
            ) WITH (fillfactor = 50);

            -- Items that were committed, are gone, and could not be written again.
            CREATE TABLE write_losses (
                writer text COLLATE "C" NOT NULL,
                kind text COLLATE "C" NOT NULL,
                first_number bigint NOT NULL,
                items bigint NOT NULL,
                -- All of the items are from this period.
                lost_from timestamptz NOT NULL,
                lost_until timestamptz NOT NULL,
                detected_at timestamptz NOT NULL DEFAULT now(),
                PRIMARY KEY (writer, kind, first_number)
            );

            CREATE INDEX tasks_by_assignee ON tasks (tenant, (execution_metadata ->> 'assignee'))
                WHERE execution_metadata ->> 'assignee' IS NOT NULL;
            CREATE INDEX tasks_by_tag ON tasks USING gin ((execution_metadata -> 'tags')) WITH (fastupdate = off)
                WHERE execution_metadata -> 'tags' IS NOT NULL;
            CREATE INDEX task_events_assigned ON task_events (tenant, (data ->> 'assignee'), revision DESC, ordinal DESC)
                WHERE kind IN ('task_completed', 'task_failed', 'approval_required') AND data ->> 'assignee' IS NOT NULL;

            -- An exact cost is its micro-dollars plus its remainder, which is in millionths of one and may be negative.
            ALTER TABLE usage_calls
                ADD cost_remainder integer NOT NULL DEFAULT 0,
                ADD estimated_calls integer NOT NULL DEFAULT 0,
                ADD estimated_micro_usd bigint NOT NULL DEFAULT 0,
                ADD estimated_remainder integer NOT NULL DEFAULT 0,
                ADD unpriced_calls integer NOT NULL DEFAULT 0,
                ADD audio_input_tokens integer NOT NULL DEFAULT 0,
                ADD audio_output_tokens integer NOT NULL DEFAULT 0,
                ADD service_tier text COLLATE "C" NOT NULL DEFAULT '',
                ADD provider_request_id text COLLATE "C" NOT NULL DEFAULT '';
            ALTER TABLE usage_rollups
                ADD cost_remainder bigint NOT NULL DEFAULT 0,
                ADD estimated_calls bigint NOT NULL DEFAULT 0,
                ADD estimated_micro_usd bigint NOT NULL DEFAULT 0,
                ADD estimated_remainder bigint NOT NULL DEFAULT 0,
                ADD unpriced_calls bigint NOT NULL DEFAULT 0,
                ADD audio_input_tokens bigint NOT NULL DEFAULT 0,
                ADD audio_output_tokens bigint NOT NULL DEFAULT 0;
            """# + conversationTables + logUsageTables + trendTables)
}
