import Postgres

extension StorageSchema {
    /// What is only ever added to: the audit chain, and what has happened to each task.
    ///
    /// - A record's line is `json`, kept byte for byte, because its hash is that of these bytes. The columns beside it
    ///   are read from it by the server, so nobody can make them say something else.
    /// - A record's natural key has the generation: a cluster that was recovered by force goes on at a number that the
    ///   former one may have passed.
    static let history = PostgresMigration(
        number: 4, name: "history",
        sql: #"""
            CREATE TABLE audit_logs (
                generation integer NOT NULL CHECK (generation BETWEEN 0 AND 32767),
                number bigint NOT NULL CHECK (number > 0),
                line json NOT NULL,
                -- SHA-256 of the hash before, 32 bytes, and the line.
                hash bytea NOT NULL CHECK (octet_length(hash) = 32),
                occurred_at timestamptz GENERATED ALWAYS AS
                    (to_timestamp((line ->> 'time_us')::bigint::double precision / 1000000)) STORED,
                tenant text COLLATE "C" GENERATED ALWAYS AS (line ->> 'tenant') STORED,
                actor text COLLATE "C" GENERATED ALWAYS AS (line ->> 'actor') STORED,
                action text COLLATE "C" GENERATED ALWAYS AS (line ->> 'action') STORED,
                resource text COLLATE "C" GENERATED ALWAYS AS (line ->> 'resource') STORED,
                result text COLLATE "C" GENERATED ALWAYS AS (line ->> 'result') STORED,
                PRIMARY KEY (generation, number)
            );
            CREATE INDEX audit_logs_actor ON audit_logs (actor, generation, number);
            CREATE INDEX audit_logs_action ON audit_logs (action, generation, number);
            CREATE INDEX audit_logs_occurred_at ON audit_logs (occurred_at);

            CREATE FUNCTION audit_refuse() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                RAISE EXCEPTION 'records of the audit chain are never changed' USING ERRCODE = 'insufficient_privilege';
            END $$;
            CREATE TRIGGER audit_logs_are_kept BEFORE UPDATE OR DELETE OR TRUNCATE ON audit_logs
                FOR EACH STATEMENT EXECUTE FUNCTION audit_refuse();

            -- Adds records that are not there yet. Returns the number of the first that is there with another hash.
            -- `hashes` has them one behind the other.
            CREATE FUNCTION audit_append(generations bigint[], numbers bigint[], lines text[], hashes bytea)
            RETURNS bigint LANGUAGE plpgsql AS $$
            DECLARE
                written bigint;
                other bigint;
            BEGIN
                INSERT INTO audit_logs (generation, number, line, hash)
                    SELECT r.generation, r.number, r.line::json, substr(hashes, 32 * r.place::integer - 31, 32)
                    FROM unnest(generations, numbers, lines) WITH ORDINALITY AS r (generation, number, line, place)
                    ON CONFLICT DO NOTHING;
                GET DIAGNOSTICS written = ROW_COUNT;
                IF written < cardinality(numbers) THEN
                    SELECT min(a.number) INTO other
                        FROM unnest(generations, numbers) WITH ORDINALITY AS r (generation, number, place)
                        JOIN audit_logs a ON a.generation = r.generation AND a.number = r.number
                        WHERE a.hash <> substr(hashes, 32 * r.place::integer - 31, 32);
                END IF;
                RETURN other;
            END $$;

            CREATE TABLE task_events (
                tenant text COLLATE "C" NOT NULL,
                task_id text COLLATE "C" NOT NULL,
                -- Generation * 2^48 + log index of the entry, then the place among the entry's events.
                revision bigint NOT NULL CHECK (revision > 0),
                ordinal integer NOT NULL CHECK (ordinal >= 0),
                kind text COLLATE "C" NOT NULL,
                occurred_at timestamptz NOT NULL,
                -- The rest of the event, under the names of the state's schema.
                data jsonb NOT NULL,
                PRIMARY KEY (tenant, task_id, revision, ordinal)
            );
            -- Where the history is not complete: events that left the live state while PostgreSQL was away.
            CREATE TABLE task_event_gaps (
                after_revision bigint PRIMARY KEY,
                through_revision bigint NOT NULL CHECK (through_revision > after_revision)
            );
            -- Every event up to here has been written, or lies in a gap.
            ALTER TABLE projection ADD COLUMN events_revision bigint NOT NULL DEFAULT 0 CHECK (events_revision >= 0);
            """#)
}
