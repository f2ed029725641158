import APICore
import APISupport
import AdminAPI

/// The files of the dashboard.
struct DashboardFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [DashboardFiles(BundledDashboard.files)]
    }
}
