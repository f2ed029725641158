import APICore
import APISupport
import Storage
import TaskAPI
import Workers

/// Submitting, reading and controlling tasks, with their findings and failures.
struct TasksFeature: NodeFeature {
    let routeGroups: [any RouteGroup]

    init(_ settings: NoSettings, on node: NodeParts, api: BaseAPI) {
        let context = api.context
        routeGroups = [
            TaskRoutes(
                context, commands: api.commands, submission: api.submission, files: node.files, progress: api.progress,
                workers: node.workers.presence, journal: JournalReader(cluster: node.cluster, recorder: node.journal)),
            BatchRoute(context, submission: api.submission, authorizer: api.authorizer),
            FindingRoutes(context, tasks: api.tasks, files: node.files),
            DeadLetterRoutes(context, commands: api.commands),
            ErrorGroupRoutes(context, store: node.stores?.history.tasks),
        ]
    }
}
