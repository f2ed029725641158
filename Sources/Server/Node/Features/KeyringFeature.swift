import APICore
import APISupport
import AdminAPI
import Orchestration

/// Lists what the keyring's keys seal, seals it again after a rotation, and reports members that lack a key.
struct KeyringFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let services: [BackgroundService]
    private let monitor: KeyringMonitor

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let keyring = KeyringService(
            cluster: node.cluster, vault: node.vault, files: node.files, journal: node.journal.store,
            registry: node.registry)
        routeGroups = [KeyringRoutes(api.context, keyring: keyring)]
        monitor = KeyringMonitor(
            cluster: node.cluster, service: keyring, members: node.memberKeyrings, registry: node.registry,
            logger: node.logger)
        services = [
            BackgroundService(from: .beforeListening, until: .leaveCluster, keyring.run),
            BackgroundService(from: .beforeListening, monitor.run),
        ]
    }

    var health: [ComponentHealth] {
        let problem = monitor.problem
        return [ComponentHealth(name: "keyring", status: problem == nil ? .ok : .degraded, detail: problem)]
    }
}
