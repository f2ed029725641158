public import ClusterState
public import Logging
public import Postgres

extension StorageSchema {
    /// What the role of the service may do: change and delete tasks, and only add to the audit chain.
    private static let grants = #"""
        DO $$
        DECLARE
            service name := current_setting('amas.service_role');
            relation text;
            rights text;
            needed text;
        BEGIN
            FOR relation, rights IN VALUES
                ('projection', 'SELECT INSERT UPDATE'), ('audit_logs', 'SELECT INSERT'), ('task_event_gaps', 'SELECT INSERT'),
                ('tasks', 'SELECT INSERT UPDATE DELETE'), ('task_executions', 'SELECT INSERT UPDATE DELETE'),
                ('task_events', 'SELECT INSERT DELETE'), ('task_deletions', 'SELECT INSERT DELETE'),
                ('notifications_read', 'SELECT INSERT'), ('task_feedback', 'SELECT INSERT UPDATE DELETE'),
                ('ml_training_data', 'SELECT INSERT DELETE'), ('ml_models', 'SELECT INSERT DELETE'),
                ('files', 'SELECT INSERT UPDATE DELETE'), ('file_chunks', 'SELECT INSERT'),
                ('file_objects', 'SELECT INSERT DELETE'),
                ('integrations', 'SELECT INSERT UPDATE'), ('integration_deliveries', 'SELECT INSERT UPDATE DELETE'),
                ('rollup_changes', 'SELECT INSERT DELETE'), ('task_counts', 'SELECT INSERT UPDATE DELETE'),
                ('word_counts', 'SELECT INSERT UPDATE DELETE'), ('run_rollups', 'SELECT INSERT UPDATE DELETE'),
                ('users', 'SELECT INSERT DELETE'), ('api_keys', 'SELECT INSERT DELETE'), ('agents', 'SELECT INSERT DELETE'),
                ('system_config', 'SELECT INSERT DELETE'), ('notifications', 'SELECT'),
                ('graph_projection', 'SELECT INSERT UPDATE'),
                ('task_journal', 'SELECT INSERT UPDATE DELETE'), ('task_resumes', 'SELECT INSERT DELETE'),
                ('task_streams', 'SELECT INSERT DELETE'),
                ('task_log_usage', 'SELECT INSERT UPDATE DELETE'), ('user_log_usage', 'SELECT INSERT UPDATE'),
                ('conversation_archive', 'SELECT INSERT UPDATE'), ('conversations', 'SELECT INSERT UPDATE'),
                ('conversation_rows', 'SELECT INSERT UPDATE DELETE'), ('conversation_erasures', 'SELECT INSERT DELETE'),
                ('task_erasures', 'SELECT INSERT UPDATE DELETE'),
                ('task_scores', 'SELECT INSERT UPDATE DELETE'), ('trend_changes', 'SELECT INSERT DELETE'),
                ('trend_samples', 'SELECT INSERT DELETE'), ('trend_rollups', 'SELECT INSERT UPDATE DELETE'),
                ('write_receipts', 'SELECT INSERT UPDATE'), ('write_losses', 'SELECT INSERT DELETE'),
                ('usage_series', 'SELECT INSERT UPDATE DELETE'), ('usage_calls', 'SELECT INSERT DELETE'),
                ('usage_rollups', 'SELECT INSERT UPDATE DELETE'), ('schema_migrations', 'SELECT')
            LOOP
                CONTINUE WHEN to_regclass(relation) IS NULL;
                FOREACH needed IN ARRAY string_to_array(rights, ' ') LOOP
                    IF NOT has_table_privilege(service, relation, needed) THEN
                        EXECUTE format('GRANT %s ON %I TO %I', needed, relation, service);
                    END IF;
                END LOOP;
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
            // A migration and its grants commit together, so that the service never sees a table that it cannot use.
            try await migrate(pool, machineVersion: machineVersion, beforeCommit: grantStatements(for: service))
        } catch {
            await pool.close()
            throw error
        }
        await pool.close()
    }

    private static func grantStatements(for service: PostgresPool) async throws(StorageError) -> [PostgresStatement] {
        do throws(PostgresError) {
            let role: String = try await service.query("SELECT current_user::text AS role")[0].decode("role")
            return [
                PostgresStatement("SELECT set_config('amas.service_role', $1, true)", [.text(role)]),
                PostgresStatement(grants),
            ]
        } catch {
            throw StorageError(error)
        }
    }
}
