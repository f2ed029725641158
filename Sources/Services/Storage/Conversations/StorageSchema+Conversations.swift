extension StorageSchema {
    /// A part of migration 20.
    static let conversationTables: String = #"""

        CREATE TABLE conversation_archive (
            only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
            -- The revision of the state from which the last batch was written.
            mark bigint NOT NULL
        );

        CREATE FUNCTION advance_conversation_archive(expected bigint, next_mark bigint)
        RETURNS void LANGUAGE plpgsql AS $$
        DECLARE
            stored bigint := coalesce((SELECT mark FROM conversation_archive), 0);
        BEGIN
            IF stored > expected THEN
                RAISE EXCEPTION USING ERRCODE = 'AM003', MESSAGE = stored;
            ELSIF stored < expected THEN
                RAISE EXCEPTION USING ERRCODE = 'AM004', MESSAGE = stored;
            END IF;
            INSERT INTO conversation_archive (mark) VALUES (next_mark)
                ON CONFLICT (only_row) DO UPDATE SET mark = excluded.mark;
        END $$;

        -- One row per name. A deleted conversation keeps the first four columns, so that a restore cannot revive it.
        CREATE TABLE conversations (
            name_digest bytea PRIMARY KEY,
            incarnation bigint NOT NULL,
            mark bigint NOT NULL,
            is_deleted boolean NOT NULL,
            tenant text COLLATE "C",
            agent text COLLATE "C",
            owner_user text COLLATE "C",
            owner_team text COLLATE "C",
            revision bigint,
            -- In cluster time; 0 for never.
            expires_at bigint
        );
        CREATE INDEX conversations_by_activity ON conversations (revision, incarnation) WHERE NOT is_deleted;
        CREATE INDEX conversations_by_agent ON conversations (agent, revision) WHERE NOT is_deleted;
        CREATE INDEX conversations_by_owner ON conversations (owner_user, owner_team, revision) WHERE NOT is_deleted;
        CREATE INDEX conversations_by_expiry ON conversations (expires_at, incarnation) WHERE expires_at > 0;

        CREATE TABLE conversation_rows (
            name_digest bytea NOT NULL,
            incarnation bigint NOT NULL,
            -- 0 for the head, 1 for the state, 2 for a turn and 3 for a history item.
            kind smallint NOT NULL,
            number bigint NOT NULL,
            tenant text COLLATE "C",
            task_id text COLLATE "C",
            -- Empty if the cluster has no keyring. Both are null for a turn whose task is deleted.
            key_id text COLLATE "C",
            data bytea,
            PRIMARY KEY (name_digest, incarnation, kind, number)
        );
        ALTER TABLE conversation_rows ALTER COLUMN data SET STORAGE EXTERNAL;
        CREATE INDEX conversation_rows_by_task ON conversation_rows (task_id) WHERE task_id IS NOT NULL;
        CREATE INDEX conversation_rows_by_key ON conversation_rows (key_id);

        CREATE FUNCTION clear_deleted_turn() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            UPDATE conversation_rows SET key_id = NULL, data = NULL WHERE task_id = NEW.task_id AND tenant = NEW.tenant;
            RETURN NULL;
        END $$;
        CREATE TRIGGER clear_deleted_turn AFTER INSERT ON task_deletions
            FOR EACH ROW EXECUTE FUNCTION clear_deleted_turn();

        -- The rows of lower incarnations are still to be deleted. An empty actor stands for an expiry.
        CREATE TABLE conversation_erasures (
            name_digest bytea NOT NULL,
            incarnation bigint NOT NULL,
            actor text NOT NULL,
            PRIMARY KEY (incarnation, name_digest)
        );

        -- The turns of deleted conversations and their descendants, until the log has deleted them.
        CREATE TABLE task_erasures (
            tenant text COLLATE "C" NOT NULL,
            task_id text COLLATE "C" NOT NULL,
            actor text NOT NULL,
            due_at timestamptz NOT NULL DEFAULT '-infinity',
            PRIMARY KEY (tenant, task_id)
        );
        CREATE INDEX task_erasures_by_time ON task_erasures (due_at);
        CREATE INDEX tasks_by_parent ON tasks ((execution_metadata ->> 'parent_id'))
            WHERE execution_metadata ->> 'parent_id' IS NOT NULL;

        CREATE FUNCTION erase_children(owner_tenant text, parent text, actor text) RETURNS void LANGUAGE sql AS $$
            INSERT INTO task_erasures (tenant, task_id, actor)
                SELECT t.tenant, t.task_id, $3
                FROM (SELECT * FROM tasks WHERE execution_metadata ->> 'parent_id' = $2 COLLATE "default" OFFSET 0) t
                WHERE t.tenant = $1 ON CONFLICT DO NOTHING
        $$;

        -- Deletes some rows of deleted conversations, and queues their tasks. Returns how much it has done.
        CREATE FUNCTION erase_conversation_rows(batch integer) RETURNS bigint LANGUAGE plpgsql AS $$
        DECLARE
            erasure conversation_erasures;
            gone record;
            done bigint := 0;
        BEGIN
            FOR erasure IN SELECT * FROM conversation_erasures ORDER BY incarnation LIMIT batch LOOP
                FOR gone IN
                    DELETE FROM conversation_rows WHERE ctid = ANY (ARRAY(
                        SELECT ctid FROM conversation_rows
                        WHERE name_digest = erasure.name_digest AND incarnation < erasure.incarnation
                        LIMIT batch - done))
                    RETURNING tenant, task_id, key_id
                LOOP
                    done := done + 1;
                    CONTINUE WHEN gone.task_id IS NULL;
                    IF gone.key_id IS NULL THEN
                        PERFORM erase_children(gone.tenant, gone.task_id, erasure.actor);
                    ELSE
                        INSERT INTO task_erasures (tenant, task_id, actor)
                            VALUES (gone.tenant, gone.task_id, erasure.actor) ON CONFLICT DO NOTHING;
                    END IF;
                END LOOP;
                EXIT WHEN done >= batch;
                DELETE FROM conversation_erasures
                    WHERE incarnation = erasure.incarnation AND name_digest = erasure.name_digest;
                done := done + 1;
            END LOOP;
            RETURN done;
        END $$;
        """#
}
