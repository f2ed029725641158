import APISupport
import AdminAPI
import APICore
import Automation
import Orchestration

/// Integrations, deliveries, rules and schedules.
struct AutomationFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]
    let services: [BackgroundService]

    init(_ settings: IntegrationSettings, on node: NodeParts, api: BaseAPI) {
        routeGroups = [AutomationRoutes(api.context, automation: node.automation, intake: api.submission)]
        let mirrors = node.stores.map { [IntegrationProjector(tables: $0.integrations).duty(on: node.cluster)] } ?? []
        duties = mirrors + [node.automation.revocationDuty]
        // Deliveries in flight get as much time to finish as running tasks.
        let dispatcher = Dispatcher(node.automation, intake: api.submission)
        services = [BackgroundService(until: .finishTasks) { await dispatcher.run(on: node.cluster) }]
    }
}
