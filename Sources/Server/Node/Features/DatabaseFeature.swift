import APICore
import APISupport
import AdminAPI
import Orchestration

struct DatabaseSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "postgres.rewrite_megabytes", kind: .integer(1...65_536), standard: "64",
            meaning: """
                Memory for copies of the journal entries, ledger rows and files that this node has recently written. \
                It writes them again if PostgreSQL loses them in a failover.
                """)
    ]

    let rewriteBytes: Int

    init(_ reader: inout SettingReader, files: SettingFiles) {
        let megabytes: Int = reader.integer("postgres.rewrite_megabytes")
        rewriteBytes = megabytes << 20
    }
}

/// Retention, PostgreSQL's copy of the users and agents, the repair of the writes that it loses, and the check that it
/// is not ahead of the log.
struct DatabaseFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]
    let services: [BackgroundService]

    init(_ settings: DatabaseSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [RollbackRoutes(api.context, check: node.stores?.rollbackCheck)]
        guard let stores = node.stores else {
            duties = []
            services = []
            return
        }
        let directory = DirectoryProjector(catalog: node.agents.catalog, tables: stores.directory)
        let housekeeping = Housekeeping(cluster: node.cluster, maintenance: stores.maintenance, registry: node.registry)
        let repair = WriteRepair(
            cluster: node.cluster, writer: stores.writer, saved: stores.savedReports, registry: node.registry,
            logger: node.logger)
        duties = [directory.duty(on: node.cluster)] + housekeeping.duties + repair.duties
        services = [
            BackgroundService(from: .beforeListening, stores.rollbackCheck.run),
            // The last report follows the last writes of the journal and the ledger.
            BackgroundService(from: .beforeListening, until: .leaveCluster, repair.publishReports),
        ]
    }
}
