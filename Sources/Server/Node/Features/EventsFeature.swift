import APICore
import APISupport
import EventAPI
import Orchestration

/// Events and streams for WebSocket and HTTP clients, and chats for browsers.
struct EventsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let events = EventRoutes(
            api.context, tasks: api.tasks, history: node.stores?.history, accounts: node.accounts.access,
            progress: api.progress)
        routeGroups = [
            events, ConversationTokenRoutes(api, accounts: node.accounts.access),
            ChatRoutes(
                api, events: events, journal: node.journal, files: node.files,
                scratchDirectory: node.configuration.scratchBase),
        ]
    }
}
