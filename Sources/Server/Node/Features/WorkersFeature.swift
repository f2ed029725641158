import APISupport
import WorkerAPI
import APICore
import Access
import Orchestration
import Workers

/// The queues and leases of workers that run users' own code.
struct WorkersFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]
    let services: [BackgroundService]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let work = WorkRoutes(
            api.context, workers: node.workers, tasks: api.tasks, files: node.files, journal: node.journal,
            children: api.children)
        routeGroups = [
            work, EmitRoute(work, redactor: node.configuration.privacy.redactor(for: .storedOutput)),
            QueueRoutes(api.context, presence: node.workers.presence),
            DeploymentRoutes(api.context, presence: node.workers.presence), MoveRoute(work), ExportRoute(work),
            BacktestRoutes(work),
        ]
        duties = node.workers.duties
        services = [BackgroundService(from: .beforeListening, node.workers.run)]
    }
}
