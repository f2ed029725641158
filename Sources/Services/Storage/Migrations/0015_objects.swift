import Postgres

extension StorageSchema {
    /// The chunks of files that are in an object store instead of `file_chunks`.
    static let objects = PostgresMigration(
        number: 15, name: "objects",
        sql: #"""
            -- A row is inserted before its object is written, and deleted after its object.
            CREATE TABLE file_objects (
                object_key text COLLATE "C" PRIMARY KEY,
                -- Null once the file is deleted, by whichever statement. The leader then deletes the object.
                file_id text COLLATE "C" REFERENCES files ON DELETE SET NULL,
                start bigint NOT NULL,
                sha256 text COLLATE "C" NOT NULL,
                created_at timestamptz NOT NULL DEFAULT now(),
                UNIQUE (file_id, start)
            );
            CREATE INDEX file_objects_unused ON file_objects (created_at) WHERE file_id IS NULL;
            """#)
}
