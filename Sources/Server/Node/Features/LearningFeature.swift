import APISupport
import TaskAPI
import APICore
import Orchestration
import Storage

/// Predictions, feedback and the learned models.
struct LearningFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let history = node.stores?.history
        routeGroups = [
            FeedbackRoutes(api.context, submission: api.submission, history: history),
            ModelRoutes(
                api.context, learner: node.learner, store: history?.learning, sizes: api.sizes,
                catalog: node.agents.catalog),
        ]
        let service = LearningService(
            node.learner, cluster: node.cluster, store: history?.learning, logger: node.logger)
        duties = service.duties
        LearningMetrics.register(node.learner, node.cluster, in: node.registry)
    }
}
