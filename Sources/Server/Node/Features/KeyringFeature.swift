import APICore
import APISupport
import AdminAPI
import Orchestration

/// Lists what the keyring's keys seal, and seals it again after a rotation.
struct KeyringFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let services: [BackgroundService]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let keyring = KeyringService(
            cluster: node.cluster, vault: node.vault, files: node.files, journal: node.journal.store,
            registry: node.registry)
        routeGroups = [KeyringRoutes(api.context, keyring: keyring)]
        services = [BackgroundService(from: .beforeListening, keyring.run)]
    }
}
