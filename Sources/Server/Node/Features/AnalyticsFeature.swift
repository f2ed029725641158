import APICore
import APISupport
import TaskAPI

/// Statistics and notifications from PostgreSQL.
struct AnalyticsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [
            AnalyticsRoutes(api.context, database: api.database, queryCache: api.queryCache),
            NotificationRoutes(api.context, database: api.database),
        ]
    }
}
