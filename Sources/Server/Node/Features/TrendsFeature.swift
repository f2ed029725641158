import APICore
import APISupport
import AgentRuntime
import Orchestration
import Storage
import TaskAPI

/// The trends and regressions of agents, and the lists of scores.
struct TrendsFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let builtIn = node.agents.catalog.declarations.map(\.id.rawValue)
        routeGroups = [
            TrendRoutes(api.context, database: api.database, builtInAgents: builtIn),
            ScoreRoutes(
                api.context, tasks: api.tasks, database: api.database,
                conversations: ConversationRoutes(api.context, submission: api.submission, journal: node.journal)),
        ]
        let monitor = api.database.history.map {
            TrendMonitor(cluster: node.cluster, trends: $0.trends, builtInAgents: builtIn, registry: node.registry)
        }
        duties = monitor?.duties ?? []
    }
}
