import APISupport
import AdminAPI
import APICore
import Automation
import Orchestration

/// Uploads and named secrets.
struct InputsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]

    init(_ settings: InputSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [UploadRoutes(api.context, files: node.files), SecretRoutes(api.context, vault: node.vault)]
        let cluster = node.cluster
        let expiry = FileExpiry(
            node.files, cluster: cluster, archive: node.stores?.archive(of: cluster), journal: node.journal.policy,
            keeping: { cluster.state.uploadsOfAutomation })
        duties = [expiry.duty]
    }
}
