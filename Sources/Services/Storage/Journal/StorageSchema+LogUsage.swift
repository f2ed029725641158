extension StorageSchema {
    /// Part of migration 20. Log lines from before it are not counted.
    static let logUsageTables: String = #"""

        CREATE TABLE task_log_usage (
            tenant text COLLATE "C" NOT NULL,
            task_id text COLLATE "C" NOT NULL,
            owner text COLLATE "C" NOT NULL,
            bytes bigint NOT NULL,
            PRIMARY KEY (tenant, task_id, owner)
        );
        CREATE INDEX task_log_usage_by_owner ON task_log_usage (tenant, owner);

        -- The sums of task_log_usage.
        CREATE TABLE user_log_usage (
            tenant text COLLATE "C" NOT NULL,
            owner text COLLATE "C" NOT NULL,
            bytes bigint NOT NULL,
            PRIMARY KEY (tenant, owner)
        ) WITH (fillfactor = 50);

        CREATE OR REPLACE FUNCTION delete_task_references(owner_tenant text, ids text[])
        RETURNS void LANGUAGE plpgsql AS $$
        BEGIN
            IF cardinality(ids) = 0 THEN RETURN; END IF;
            DELETE FROM integration_deliveries WHERE tenant = owner_tenant AND task_id = ANY (ids);
            DELETE FROM task_feedback WHERE tenant = owner_tenant AND task_id = ANY (ids);
            DELETE FROM task_scores WHERE tenant = owner_tenant AND task_id = ANY (ids);
            DELETE FROM ml_training_data WHERE tenant = owner_tenant AND task_id IN (SELECT unnest(ids));
            DELETE FROM task_journal WHERE tenant = owner_tenant AND task_id = ANY (ids);
            DELETE FROM task_resumes WHERE tenant = owner_tenant AND task_id = ANY (ids);
            DELETE FROM task_streams WHERE tenant = owner_tenant AND task_id = ANY (ids);
            WITH removed AS (
                DELETE FROM task_log_usage WHERE tenant = owner_tenant AND task_id = ANY (ids) RETURNING owner, bytes)
            UPDATE user_log_usage u SET bytes = u.bytes - r.bytes
                FROM (SELECT owner, sum(bytes) AS bytes FROM removed GROUP BY owner) r
                WHERE u.tenant = owner_tenant AND u.owner = r.owner;
            -- Their bytes are removed later, so that a large value does not hold up the projection.
            UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch'
                WHERE kind IN ('checkpoint', 'result') AND tenant = owner_tenant AND name = ANY (ids);
        END $$;
        """#
}
