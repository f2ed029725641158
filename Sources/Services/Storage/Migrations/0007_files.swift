import Postgres

extension StorageSchema {
    /// Uploads and full lists of findings. Unlike the other tables, these are not a copy of the replicated state.
    static let files = PostgresMigration(
        number: 7, name: "files",
        sql: #"""
            CREATE TABLE files (
                file_id text COLLATE "C" PRIMARY KEY,
                kind text COLLATE "C" NOT NULL CHECK (kind IN ('upload', 'findings')),
                tenant text COLLATE "C" NOT NULL,
                owner text COLLATE "C" NOT NULL,
                name text NOT NULL,
                bytes bigint NOT NULL,
                -- Null while the file is being written, and after it was discarded.
                sha256 text COLLATE "C",
                created_at timestamptz NOT NULL,
                expires_at timestamptz NOT NULL
            );
            CREATE INDEX files_by_owner ON files (tenant, owner) WHERE kind = 'upload';
            CREATE INDEX files_by_expiry ON files (expires_at);

            CREATE TABLE file_chunks (
                file_id text COLLATE "C" NOT NULL REFERENCES files ON DELETE CASCADE,
                start bigint NOT NULL,
                data bytea NOT NULL,
                PRIMARY KEY (file_id, start)
            );
            -- Most uploads are compressed already.
            ALTER TABLE file_chunks ALTER COLUMN data SET STORAGE EXTERNAL;
            """#)
}
