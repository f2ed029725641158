import APICore
import APISupport
import AdminAPI
import Orchestration

/// Built-in and custom agents.
struct AgentsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [
            AgentRoutes(
                api.context, catalog: node.agents.catalog, router: node.providers.router, mcp: node.mcp,
                database: api.database)
        ]
    }
}
