import Postgres

extension StorageSchema {
    /// The files of tasks and conversations (`design/files.md`). Their `name` is the label of their `FileOwner`.
    static let attachments = PostgresMigration(
        number: 21, name: "attachments",
        sql: #"""
            ALTER TABLE files DROP CONSTRAINT files_kind_check,
                ADD CONSTRAINT files_kind_check
                    CHECK (kind IN ('upload', 'findings', 'checkpoint', 'result', 'attachment')),
                -- A deletion of its conversation after this revision erases it.
                ADD revision bigint,
                -- The conversation token that has uploaded it, or 0.
                ADD token bigint,
                -- The ID in its references, which its copies share.
                ADD reference_id text COLLATE "C",
                -- Its name, type and digest, and the key of its chunks, sealed with this key of the keyring.
                ADD envelope bytea,
                ADD key_id text COLLATE "C";
            CREATE INDEX attachments_by_owner ON files (name) WHERE kind = 'attachment';
            CREATE INDEX attachments_by_reference ON files (reference_id, name) WHERE reference_id IS NOT NULL;
            CREATE INDEX attachments_by_key ON files (key_id) WHERE key_id IS NOT NULL;

            -- The chunks of a discarded file are removed later. Without the envelope, nothing can read them meanwhile.
            CREATE FUNCTION drop_envelope() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                NEW.reference_id := NULL;
                NEW.envelope := NULL;
                NEW.key_id := NULL;
                RETURN NEW;
            END $$;
            CREATE TRIGGER drop_envelope BEFORE UPDATE OF sha256 ON files
                FOR EACH ROW WHEN (NEW.sha256 IS NULL AND OLD.envelope IS NOT NULL) EXECUTE FUNCTION drop_envelope();

            CREATE FUNCTION discard_attachments(owner_label text, before_revision bigint)
            RETURNS void LANGUAGE sql AS $$
                UPDATE files SET sha256 = NULL, bytes = 0, expires_at = 'epoch'
                WHERE kind = 'attachment' AND name = $1 AND revision < $2
            $$;

            CREATE FUNCTION discard_task_attachments() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                PERFORM discard_attachments(NEW.task_id COLLATE "default", 1);
                RETURN NULL;
            END $$;
            CREATE TRIGGER discard_task_attachments AFTER INSERT ON task_deletions
                FOR EACH ROW EXECUTE FUNCTION discard_task_attachments();
            """#)
}
