package import APICore
import ClusterState
package import Orchestration
import Storage

/// The parts that route groups of several features share. It has no routes: each feature supplies its own.
package struct BaseAPI: Sendable {
    package let context: APIContext
    package let tasks: TaskReader
    package let commands: TaskCommands
    package let submission: TaskSubmission
    package let children: ChildSubmission
    package let authorizer: RouteAuthorizer
    package let database: HistoryReader
    package let queryCache: QueryCache
    package let progress: ProgressBoard
    package let sizes: TargetSizes

    package var files: FileAccess { submission.fileAccess }

    package init(_ context: APIContext, _ services: APIServices) {
        let configuration = context.configuration
        let limits = configuration.limits
        let tasks = TaskReader(context: context, store: services.store, cache: services.cache)
        self.context = context
        self.tasks = tasks
        commands = TaskCommands(
            context: context, tasks: tasks, conversations: ConversationReader(context, journal: services.journal),
            submissions: SubmissionGate(limit: limits.pendingSubmissions))
        database = HistoryReader(context: context, history: services.history)
        progress = ProgressBoard(limit: limits.progressTasks)
        sizes = TargetSizes(services.workspace, paths: services.paths)
        submission = TaskSubmission(commands, services, sizes: sizes)
        authorizer = RouteAuthorizer(context) { (key) async throws(Problem) in try await tasks.ownership(of: key) }
        children = ChildSubmission(submission: submission, authorizer: authorizer, accounts: services.accounts)
        queryCache = QueryCache(
            cache: services.cache, history: services.history, cluster: context.cluster, version: configuration.version)
    }
}
