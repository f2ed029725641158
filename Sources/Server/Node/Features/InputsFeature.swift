import APISupport
import AdminAPI
import APICore
import Automation
import Orchestration
import TaskAPI

/// Uploads, files and named secrets.
struct InputsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]

    init(_ settings: InputSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [
            UploadRoutes(api.context, files: node.files), FileRoutes(api.files),
            SecretRoutes(api.context, vault: node.vault),
        ]
        let cluster = node.cluster
        let expiry = FileExpiry(
            node.files, cluster: cluster, archive: node.stores?.archive(of: cluster), journal: node.journal.policy,
            keeping: { cluster.state.uploadsOfAutomation }, ownerStatus: api.files.ownerStatus)
        duties = [expiry.duty]
    }
}
