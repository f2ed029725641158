import APICore
import APISupport
import EventAPI

/// Events and streams for WebSocket and HTTP clients.
struct EventsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [
            EventRoutes(
                api.context, tasks: api.tasks, history: node.stores?.history, accounts: node.accounts.access,
                progress: api.progress)
        ]
    }
}
