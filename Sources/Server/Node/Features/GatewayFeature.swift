import APICore
import APISupport
import GatewayAPI
import Orchestration

/// The OpenAI- and Anthropic-compatible API, and the control of its providers.
struct GatewayFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let router = node.providers.router
        routeGroups = [
            GatewayRoutes(api.context, router: router, journal: node.journal, files: node.files, access: api.files),
            ProviderRoutes(api.context, router: router, catalogue: node.configuration.catalogue),
            ProviderChecks(api.context, router: router),
        ]
    }
}
