import APISupport
import ClusterState
import Logging
import Orchestration
import Postgres
import Storage
import Telemetry

/// What PostgreSQL keeps: one connection writes it, the others read.
struct NodeStores {
    let projector: Projector
    let pools: [PostgresPool]
    let history: StoredHistory
    let audit: AuditQueries
    let files: PostgresFiles
    let integrations: IntegrationTables
    let directory: DirectoryTables
    let maintenance: Maintenance
    let writer: DirectWriter
    let savedReports: SavedWriteReports
    let rollbackCheck: RollbackCheck

    /// Nil for a node without PostgreSQL.
    init?(
        _ configuration: NodeConfiguration, cluster: Cluster, journal: JournalPolicy, objects: ObjectStore?,
        registry: MetricsRegistry, logger: Logger
    ) throws(CommandFailure) {
        guard let url = configuration.postgres else { return nil }
        let settings = try Self.settings(url)
        var owner: PostgresConfiguration?
        if let url = configuration.postgresOwner { owner = try Self.settings(url) }
        let metrics = DatabaseMetrics(registry: registry)
        let admission: PostgresPool.Admission = { await cluster.admitToDatabase() }
        let reading = PostgresPool(
            configuration: settings, connections: configuration.postgresConnections, logger: logger, observer: metrics,
            admission: admission)
        let writing = PostgresPool(
            configuration: settings, connections: 1, logger: logger, observer: metrics, admission: admission)
        rollbackCheck = RollbackCheck(
            cluster: cluster, queries: RollbackQueries(pool: reading), registry: registry, logger: logger)
        metrics.register([("queries", reading), ("projection", writing)])
        projector = Projector(
            cluster: cluster, projection: TaskProjection(pool: writing, logger: logger, journal: journal),
            prepare: { [owner] (version) async throws(StorageError) in
                // The check may need the privileges that a migration grants.
                try await RollbackCheck.exempting { () async throws(StorageError) in
                    if let owner {
                        try await StorageSchema.migrate(
                            as: owner, for: writing, machineVersion: version, logger: logger)
                    } else {
                        _ = try await StorageSchema.migrate(writing, machineVersion: version)
                    }
                }
            }, logger: logger)
        registry.counter(
            "amas_projection_losses_total",
            help: "Times that PostgreSQL was missing tasks or audit records that cannot be rewritten.",
            sampledBy: { [projector] in Double(projector.losses) })
        pools = [reading, writing]
        savedReports = SavedWriteReports(cluster: cluster)
        writer = DirectWriter(
            pool: reading, limitBytes: configuration[DatabaseSettings.self].rewriteBytes, tenant: Cluster.defaultTenant,
            state: { cluster.state },
            beforeWrite: { [savedReports] writer throws(StorageError) in
                try await savedReports.saveIfUnexpected(writer)
            })
        history = StoredHistory(pool: reading, writer: writer)
        audit = AuditQueries(pool: reading)
        integrations = IntegrationTables(pool: reading)
        directory = DirectoryTables(pool: reading)
        maintenance = Maintenance(pool: reading)
        files = PostgresFiles(pool: reading, writer: writer) { ClusterIdentity(cluster.state) }
            .using(objects) { cluster.state.machineVersion >= ClusterState.objectStoreSince }
    }

    private static func settings(_ url: String) throws(CommandFailure) -> PostgresConfiguration {
        try CommandFailure.reporting { try PostgresConfiguration(connectionString: url) }
    }

    /// Where steps find the results of tasks that theirs depends on, once these have left the state.
    func archive(of cluster: Cluster) -> TaskArchiveReader {
        let tasks = history.tasks
        return { (key) async throws(StorageError) in
            guard let identity = ClusterIdentity(cluster.state), !cluster.state.isDeleted(key) else { return nil }
            return try await tasks.currentTask(key, of: identity, in: cluster.state)
        }
    }
}
