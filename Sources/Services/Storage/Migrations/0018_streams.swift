import Postgres

extension StorageSchema {
    /// The streams of finished tasks.
    static let streams = PostgresMigration(
        number: 18, name: "streams",
        sql: #"""
            CREATE TABLE task_streams (
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                -- The offset after the row's last entry.
                end_offset bigint NOT NULL,
                entries bigint NOT NULL,
                -- The first attempt of the run that wrote the stream.
                run bigint NOT NULL,
                -- One redacted entry per line.
                lines bytea NOT NULL,
                PRIMARY KEY (tenant, task_id, end_offset)
            );

            CREATE OR REPLACE FUNCTION delete_task_references(owner_tenant text, ids text[])
            RETURNS void LANGUAGE plpgsql AS $$
            BEGIN
                IF cardinality(ids) = 0 THEN RETURN; END IF;
                DELETE FROM integration_deliveries WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_feedback WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM ml_training_data WHERE tenant = owner_tenant AND task_id IN (SELECT unnest(ids));
                DELETE FROM task_journal WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_resumes WHERE tenant = owner_tenant AND task_id = ANY (ids);
                DELETE FROM task_streams WHERE tenant = owner_tenant AND task_id = ANY (ids);
                -- Their bytes are removed later, so that a large value does not hold up the projection.
                UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch'
                    WHERE kind IN ('checkpoint', 'result') AND tenant = owner_tenant AND name = ANY (ids);
            END $$;
            """#)
}
