import Postgres

extension StorageSchema {
    /// Users, keys, agents, settings and notifications, for those who query with SQL. AMAS itself does not read them.
    static let directory = PostgresMigration(
        number: 11, name: "directory",
        sql: #"""
            -- The revision of the state that the four tables were last copied from.
            ALTER TABLE projection ADD COLUMN directory_revision bigint NOT NULL DEFAULT 0;

            CREATE TABLE users (
                tenant text COLLATE "C" NOT NULL,
                username text COLLATE "C" NOT NULL,
                display_name text,
                email text,
                roles text[] NOT NULL,
                is_active boolean NOT NULL,
                has_password boolean NOT NULL,
                identity_provider text,
                created_by text NOT NULL,
                created_at timestamptz NOT NULL,
                updated_at timestamptz NOT NULL,
                PRIMARY KEY (tenant, username)
            );

            CREATE TABLE api_keys (
                tenant text COLLATE "C" NOT NULL,
                key_id text COLLATE "C" NOT NULL,
                username text COLLATE "C" NOT NULL,
                title text NOT NULL,
                -- Empty: all permissions of the user.
                scopes text[] NOT NULL,
                created_at timestamptz NOT NULL,
                last_used_at timestamptz,
                expires_at timestamptz,
                PRIMARY KEY (tenant, key_id),
                FOREIGN KEY (tenant, username) REFERENCES users DEFERRABLE INITIALLY DEFERRED
            );

            CREATE TABLE agents (
                tenant text COLLATE "C" NOT NULL,
                agent_id text COLLATE "C" NOT NULL,
                name text NOT NULL,
                description text NOT NULL,
                is_builtin boolean NOT NULL,
                task_types text[] NOT NULL,
                tools text[] NOT NULL,
                -- The rest is null for a built-in agent.
                version integer CHECK (version > 0),
                created_by text,
                created_at timestamptz,
                updated_at timestamptz,
                PRIMARY KEY (tenant, agent_id)
            );

            CREATE TABLE system_config (
                key text COLLATE "C" PRIMARY KEY,
                value jsonb NOT NULL,
                description text NOT NULL
            );

            CREATE VIEW notifications AS
                SELECT e.tenant, e.revision, e.ordinal, e.data ->> 'created_by' AS username, e.kind, e.task_id, t.title,
                    e.data, e.occurred_at AS created_at, r.read_at
                FROM task_events e
                LEFT JOIN tasks t USING (tenant, task_id)
                LEFT JOIN notifications_read r ON r.tenant = e.tenant AND r.reader = e.data ->> 'created_by'
                    AND r.revision = e.revision AND r.ordinal = e.ordinal
                WHERE e.kind IN ('task_completed', 'task_failed', 'approval_required');
            """#)
}
