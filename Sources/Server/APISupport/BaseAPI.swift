package import APICore
import ClusterState
package import Orchestration
import Storage

/// The route groups for tasks, agents, providers, accounts and the cluster, and the parts of them that features use.
package struct BaseAPI: Sendable {
    package let context: APIContext
    package let tasks: TaskReader
    package let submission: TaskSubmission
    package let children: ChildSubmission
    package let authorizer: RouteAuthorizer
    package let queryCache: QueryCache
    package let sizes: TargetSizes
    private let groups: [any RouteGroup]

    package init(_ context: APIContext, _ services: APIServices) {
        let configuration = context.configuration
        let limits = configuration.limits
        let tasks = TaskReader(context: context, store: services.store, cache: services.cache)
        let commands = TaskCommands(
            context: context, tasks: tasks, submissions: SubmissionGate(limit: limits.pendingSubmissions))
        let database = HistoryReader(context: context, history: services.history)
        let progress = ProgressBoard(limit: limits.progressTasks)
        let journal = JournalReader(cluster: context.cluster, recorder: services.journal)
        self.context = context
        self.tasks = tasks
        sizes = TargetSizes(services.workspace, paths: services.paths)
        submission = TaskSubmission(commands, services, sizes: sizes)
        authorizer = RouteAuthorizer(context) { (key) async throws(Problem) in try await tasks.ownership(of: key) }
        children = ChildSubmission(submission: submission, authorizer: authorizer, accounts: services.accounts)
        queryCache = QueryCache(
            cache: services.cache, history: services.history, cluster: context.cluster, version: configuration.version)
        groups = [
            TaskRoutes(
                context, commands: commands, submission: submission, files: services.files, progress: progress,
                workers: services.workers, journal: journal),
            JournalRoutes(context: context, tasks: tasks, journal: journal, files: services.files),
            ResumeRoute(context, commands: commands, journal: services.journal),
            BatchRoute(context, submission: submission, authorizer: authorizer),
            EventRoutes(
                context, tasks: tasks, history: services.history, accounts: services.accounts, progress: progress),
            FindingRoutes(context: context, tasks: tasks, files: services.files),
            DeadLetterRoutes(context: context, commands: commands),
            ErrorGroupRoutes(context: context, store: services.history?.tasks),
            GatewayRoutes(context, router: services.router, journal: services.journal, files: services.files),
            ProviderRoutes(context: context, router: services.router, catalogue: services.catalogue),
            ProviderChecks(context: context, router: services.router),
            AgentRoutes(
                context: context, catalog: services.catalog, router: services.router, mcp: services.mcp,
                database: database),
            ClusterRoutes(context: context, catalog: services.catalog),
            AccountRoutes(context: context, accounts: services.accounts),
            BrowserSessions(
                cluster: context.cluster, accounts: services.accounts, trail: context.trail, origins: context.origins,
                limits: limits, hasTLS: configuration.tls != nil),
            TeamRoutes(context: context),
            UsageRoutes(context: context, database: database),
            LimitRoutes(context: context),
            StartedWorkRoutes(
                context: context, accounts: services.accounts, automation: services.automation, intake: submission,
                files: services.files),
            AuditRoutes(context, auditStore: services.auditStore),
            AnalyticsRoutes(context: context, database: database, queryCache: queryCache),
            NotificationRoutes(context: context, database: database),
            DashboardFiles(files: Dictionary(uniqueKeysWithValues: services.dashboard.map { ($0.path, $0.bytes) })),
        ]
    }

    package var routes: [Route] { groups.flatMap { $0.routes } }

    /// - Parameter health: the components of `/api/v1/health` besides the cluster. Must not block.
    package func makeServer(
        adding featureGroups: [any RouteGroup], health: @escaping @Sendable () -> [ComponentHealth]
    ) -> APIServer {
        let system: [any RouteGroup] = [SystemRoutes(context: context, components: health)]
        return APIServer(context, groups: system + groups + featureGroups, authorizer: authorizer)
    }
}
