import Postgres

extension StorageSchema {
    /// Integrations without their credentials, and every delivery.
    static let integrations = PostgresMigration(
        number: 8, name: "integrations",
        sql: #"""
            CREATE TABLE integrations (
                tenant text COLLATE "C" NOT NULL,
                integration_id text COLLATE "C" NOT NULL,
                name text NOT NULL,
                platform text COLLATE "C" NOT NULL,
                enabled boolean NOT NULL,
                config jsonb NOT NULL,
                credential_names jsonb NOT NULL,
                created_by text NOT NULL,
                created_at timestamptz NOT NULL,
                updated_at timestamptz NOT NULL,
                deleted_at timestamptz,
                revision bigint NOT NULL,
                PRIMARY KEY (tenant, integration_id)
            );

            CREATE TABLE integration_deliveries (
                tenant text COLLATE "C" NOT NULL,
                delivery_id text COLLATE "C" NOT NULL,
                -- Null for a callback. No foreign key: an integration may be deleted before it has been projected.
                integration_id text COLLATE "C",
                platform text COLLATE "C" NOT NULL,
                action text COLLATE "C" NOT NULL,
                status text COLLATE "C" NOT NULL
                    CHECK (status IN ('pending', 'sending', 'delivered', 'failed', 'uncertain')),
                source text NOT NULL,
                task_id text COLLATE "C",
                marker text COLLATE "C" NOT NULL,
                attempts integer NOT NULL,
                parameters jsonb,
                result jsonb,
                error text,
                exchanges jsonb NOT NULL,
                created_at timestamptz NOT NULL,
                updated_at timestamptz NOT NULL,
                revision bigint NOT NULL,
                PRIMARY KEY (tenant, delivery_id)
            );
            CREATE INDEX deliveries_by_revision ON integration_deliveries (revision);
            CREATE INDEX deliveries_by_integration ON integration_deliveries (integration_id, created_at);
            CREATE INDEX deliveries_by_task ON integration_deliveries (task_id) WHERE task_id IS NOT NULL;
            """#)
}
