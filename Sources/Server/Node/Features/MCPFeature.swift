import APISupport
import AdminAPI
import APICore
import Workers

/// The registry of MCP servers, and the cluster as an MCP server.
struct MCPFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    private let authorizer: RouteAuthorizer
    private let workers: WorkerPresence

    init(_ settings: MCPSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [MCPServerRoutes(api.context, mcp: node.mcp)]
        authorizer = api.authorizer
        workers = node.workers.presence
    }

    func routeGroups(calling routes: [Route]) -> [any RouteGroup] {
        [MCPEndpoint(routes: routes, authorizer: authorizer, workers: workers)]
    }
}
