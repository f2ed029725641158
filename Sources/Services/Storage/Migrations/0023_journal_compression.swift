import Postgres

extension StorageSchema {
    /// Makes writing large checkpoints to the journal cheaper. It changes no rows.
    static let journalCompression: PostgresMigration = PostgresMigration(
        number: 23, name: "journal_compression",
        sql: #"""
            DO $$ BEGIN
                IF EXISTS (SELECT FROM pg_settings WHERE name = 'default_toast_compression' AND 'lz4' = ANY (enumvals)) THEN
                    EXECUTE 'ALTER TABLE task_journal ALTER content SET COMPRESSION lz4';
                END IF;
            END $$;
            """#)
}
