import APISupport
import Orchestration

/// Retention, and PostgreSQL's copy of the users and agents.
struct DatabaseFeature: NodeFeature {
    let duties: [LeaderDuty]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        guard let stores = node.stores else {
            duties = []
            return
        }
        let directory = DirectoryProjector(catalog: node.agents.catalog, tables: stores.directory)
        let housekeeping = Housekeeping(cluster: node.cluster, maintenance: stores.maintenance, registry: node.registry)
        duties = [directory.duty(on: node.cluster)] + housekeeping.duties
    }
}
