public import ClusterState
public import Logging
public import Postgres

extension StorageSchema {
    /// What the role of the service may do: change tasks, and add to what is only ever added to.
    private static let grants = #"""
        DO $$
        DECLARE
            service name := current_setting('amas.service_role');
            relation text;
            rights text;
        BEGIN
            FOR relation, rights IN VALUES
                ('projection', 'SELECT, INSERT, UPDATE'), ('tasks', 'SELECT, INSERT, UPDATE'),
                ('task_executions', 'SELECT, INSERT, UPDATE'), ('audit_logs', 'SELECT, INSERT'),
                ('task_events', 'SELECT, INSERT'), ('task_event_gaps', 'SELECT, INSERT'),
                ('notifications_read', 'SELECT, INSERT'), ('task_feedback', 'SELECT, INSERT, UPDATE'),
                ('ml_training_data', 'SELECT, INSERT, DELETE'), ('ml_models', 'SELECT, INSERT, DELETE'),
                ('files', 'SELECT, INSERT, UPDATE, DELETE'), ('file_chunks', 'SELECT, INSERT'),
                ('integrations', 'SELECT, INSERT, UPDATE'), ('integration_deliveries', 'SELECT, INSERT, UPDATE')
            LOOP
                IF to_regclass(relation) IS NOT NULL AND NOT has_table_privilege(service, relation, 'INSERT') THEN
                    EXECUTE format('GRANT %s ON %I TO %I', rights, relation, service);
                END IF;
            END LOOP;
        END $$
        """#

    /// The same for a service whose role does not own the tables, so that nothing in it can change the audit chain.
    ///
    /// - Parameters:
    ///   - owner: connects as the role that owns the tables, only for the time of this call.
    ///   - service: connections as the service's role, to the same database.
    public static func migrate(
        as owner: PostgresConfiguration, for service: PostgresPool,
        machineVersion: UInt32 = ClusterState.supportedMachineVersion, logger: Logger
    ) async throws(StorageError) {
        let pool = PostgresPool(configuration: owner, connections: 1, logger: logger)
        do throws(StorageError) {
            try await migrate(pool, machineVersion: machineVersion)
            try await grant(pool, to: service)
        } catch {
            await pool.close()
            throw error
        }
        await pool.close()
    }

    private static func grant(_ pool: PostgresPool, to service: PostgresPool) async throws(StorageError) {
        do throws(PostgresError) {
            let role: String = try await service.query("SELECT current_user::text AS role")[0].decode("role")
            _ = try await pool.pipeline(
                [
                    PostgresStatement("SELECT set_config('amas.service_role', $1, true)", [.text(role)]),
                    PostgresStatement(grants),
                ], operation: "storage_grant")
        } catch {
            throw StorageError(error)
        }
    }
}
