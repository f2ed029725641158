import APICore
import APISupport
import AdminAPI

/// The cluster's status, members and settings.
struct ClusterFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [ClusterRoutes(api.context, catalog: node.agents.catalog)]
        ClockMetrics.register(node.cluster, in: node.registry)
    }
}
