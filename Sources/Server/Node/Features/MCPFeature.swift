import API
import APICore
import Workers

/// The registry of MCP servers, and the cluster as an MCP server.
struct MCPFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: MCPSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [
            MCPServerRoutes(api.context, mcp: node.mcp),
            MCPEndpoint(routes: api.routes, authorizer: api.authorizer, workers: node.workers.presence),
        ]
    }
}
