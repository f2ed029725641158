import Postgres

extension StorageSchema {
    /// Finds the data of a customer, and conversations by their key or a failed last turn (`design/conversations.md`).
    static let customers = PostgresMigration(
        number: 22, name: "customers",
        sql: #"""
            -- All three are cleared when the conversation is deleted.
            ALTER TABLE conversations ADD customer_digest bytea, ADD is_failed boolean, ADD key_digest bytea;
            CREATE INDEX conversations_by_key ON conversations (key_digest) WHERE key_digest IS NOT NULL;
            CREATE INDEX conversations_without_key ON conversations (mark) WHERE key_digest IS NULL AND NOT is_deleted;
            CREATE INDEX conversations_by_customer ON conversations (customer_digest, revision, incarnation)
                WHERE customer_digest IS NOT NULL;
            CREATE INDEX conversations_failed ON conversations (revision, incarnation) WHERE is_failed;

            CREATE INDEX tasks_by_customer ON tasks (tenant, (execution_metadata ->> 'customer'))
                WHERE execution_metadata ->> 'customer' IS NOT NULL;

            -- The digest of the label and its owner.
            ALTER TABLE files ADD customer text COLLATE "C";
            CREATE INDEX files_by_customer ON files (customer) WHERE customer IS NOT NULL;

            -- The keyed digest of the label. It outlives an erasure.
            ALTER TABLE usage_calls ADD customer text COLLATE "C" NOT NULL DEFAULT '';
            CREATE INDEX usage_calls_by_customer ON usage_calls (customer, ended_at, call_id) WHERE customer <> '';

            -- A turn that a task has sent to another conversation belongs to that conversation.
            CREATE OR REPLACE FUNCTION erase_children(owner_tenant text, parent text, actor text)
            RETURNS void LANGUAGE sql AS $$
                INSERT INTO task_erasures (tenant, task_id, actor)
                    SELECT t.tenant, t.task_id, $3
                    FROM (SELECT * FROM tasks WHERE execution_metadata ->> 'parent_id' = $2 COLLATE "default" OFFSET 0) t
                    WHERE t.tenant = $1 AND NOT t.execution_metadata ? 'outlives_parent' ON CONFLICT DO NOTHING
            $$;
            """#)
}
