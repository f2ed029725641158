import APISupport
import AdminAPI
import EventAPI
import GatewayAPI
import TaskAPI
import WorkerAPI
import Access
import AgentRuntime
import Automation
import BuiltinAgents
import Cache
import Egress
import Foundation
import Logging
import Orchestration
import Providers
import RaftServer
import Secrets
import Storage
import Synchronization
import Telemetry
import Workers

@testable import APICore

/// A real server on a free port over a `TestCluster`, with a workspace folder of its own.
final class TestNode: Sendable {
    static let key = "the-key-of-the-tests"

    let cluster: TestCluster
    /// Runs only where a test starts it: it writes to the log by itself.
    let accounts: AccessControl
    let trail: AuditTrail
    let api: BaseAPI
    let server: APIServer
    let routeTable: RouteTable
    private let workers: WorkerService
    private let keyring: KeyringService
    let router: ProviderRouter
    let registry = MetricsRegistry()
    let folder: URL
    let automation: Automation
    let clock = SkippingClock()
    var port: Int { server.port ?? 0 }

    private init(
        cluster: TestCluster, store: (any TaskStore)?, history: StoredHistory?, access: (any AccessPolicy)?,
        router: ProviderRouter, others: OtherServers, logins: (inout AccessConfiguration) -> Void,
        dashboard: [EmbeddedFile], _ change: (inout APIConfiguration) -> Void
    ) throws {
        self.cluster = cluster
        self.router = router
        folder = FileManager.default.temporaryDirectory.appendingPathComponent("amas-api-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try Data("let x = 1\n".utf8).write(to: folder.appendingPathComponent("one.swift"))
        var configuration = APIConfiguration(host: "127.0.0.1", port: 0, version: "1.2.3")
        configuration.limits.drainSpreadMilliseconds = 20
        configuration.limits.closeMilliseconds = 100
        change(&configuration)
        var logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        logger.logLevel = .critical
        let log = ClusterAccessLog(cluster)
        let trail = AuditTrail(log: log, logger: logger)
        var settings = AccessConfiguration()
        settings.passwordCost.iterationsLog2 = 4
        logins(&settings)
        let accounts = AccessControl(
            log: log, node: cluster.identity.node, operatorKey: OperatorKey(Self.key),
            identityProvider: others.identityProvider, configuration: settings,
            clock: { UInt64(WallTime.system().microsecondsSince1970) }, logger: logger,
            failed: { trail.note($0, tenant: $1) })
        self.accounts = accounts
        self.trail = trail
        let vault = SecretVault(keyringFile: folder.path + "/keyring")
        var policy = EgressPolicy()
        (policy.userSchemes, policy.allowPrivate) = ([.http, .https], ["127.0.0.1/32"].compactMap { IPRange($0) })
        // No test reaches a server by name.
        let client = EgressClient(policy: policy, logger: logger) { _ in .failure(.notFound) }
        automation = Automation(
            log: ClusterAutomationLog(cluster), vault: vault, client: client,
            owners: Owners(accounts: accounts, policy: others.policy), publicURL: "https://amas.example",
            registry: registry,
            logger: logger, clock: clock.now)
        workers = WorkerService(cluster: cluster, registry: registry, logger: logger)
        var journalPolicy = JournalPolicy()
        journalPolicy.vault = vault
        journalPolicy.recordsPrompts = true
        let journal = JournalRecorder(
            policy: journalPolicy, store: nil, state: { cluster.state }, registry: registry, logger: logger)
        var services = APIServices(
            accounts: accounts, catalog: .builtIn(), workspace: try Workspace(roots: [folder.path]), router: router,
            automation: automation, journal: journal)
        services.store = store
        services.history = history
        services.cache = TieredCache(TieredCache.Settings(), redis: nil, registry: registry, logger: logger)
        var fileLimits = FileLimits()
        fileLimits.uploadBytes = 2 << 20
        let files = FileStore(DiskFiles(directory: folder.path + "/.amas") { true }, limits: fileLimits)
        services.files = files
        if others.allowsLoopback { services.egress = { client.policy } }
        services.paths = others.paths
        let context = APIContext(
            configuration, cluster: cluster, access: access ?? accounts, trail: trail, policy: others.policy,
            registry: registry, tracer: nil, logger: logger)
        api = BaseAPI(context, services)
        let work = WorkRoutes(
            context, workers: workers, tasks: api.tasks, files: files, journal: journal, children: api.children)
        // Every pass of a reseal ends as early as it can, so that tests cover the cursor.
        keyring = KeyringService(
            cluster: cluster, vault: vault, files: files, journal: nil, registry: registry, passDuration: .zero)
        let reader = JournalReader(cluster: cluster, recorder: journal)
        let catalogue = [CatalogueProvider(id: "far", tier: 3, dialect: "cohere_chat", model: "m")]
        var groups: [any RouteGroup] = [
            SystemRoutes(context, components: { [] }),
            TaskRoutes(
                context, commands: api.commands, submission: api.submission, files: files, progress: api.progress,
                workers: workers.presence, journal: reader),
            BatchRoute(context, submission: api.submission, authorizer: api.authorizer),
            FindingRoutes(context, tasks: api.tasks, files: files),
            DeadLetterRoutes(context, commands: api.commands), ErrorGroupRoutes(context, store: history?.tasks),
            EventRoutes(context, tasks: api.tasks, history: history, accounts: accounts, progress: api.progress),
            GatewayRoutes(context, router: router, journal: journal, files: files, access: api.files),
            ProviderRoutes(context, router: router, catalogue: catalogue), ProviderChecks(context, router: router),
            AgentRoutes(context, catalog: services.catalog, router: router, mcp: nil, database: api.database),
            ClusterRoutes(context, catalog: services.catalog), RollbackRoutes(context, check: nil),
            AccountRoutes(context, accounts: accounts), BrowserSessions(context, accounts: accounts),
            TeamRoutes(context),
            StartedWorkRoutes(
                context, accounts: accounts, automation: automation, intake: api.submission, files: files),
            AuditRoutes(context, auditStore: nil),
            AnalyticsRoutes(context, database: api.database, queryCache: api.queryCache),
            NotificationRoutes(context, database: api.database), DashboardFiles(dashboard),
            UploadRoutes(context, files: files), SecretRoutes(context, vault: vault),
            KeyringRoutes(context, keyring: keyring), QuotaRoutes(context, files: files, journal: journal, mcp: nil),
            AutomationRoutes(context, automation: automation, intake: api.submission),
            GraphRoutes(context, service: others.graph, tasks: api.tasks, cache: api.queryCache),
            MCPServerRoutes(context, mcp: nil),
            TrendRoutes(context, database: api.database, builtInAgents: ["code_analysis"]),
            ScoreRoutes(
                context, tasks: api.tasks, database: api.database,
                conversations: ConversationRoutes(context, submission: api.submission, journal: journal)),
            FeedbackRoutes(context, submission: api.submission, history: history),
            ModelRoutes(
                context, learner: services.learner, store: history?.learning, sizes: api.sizes,
                catalog: services.catalog),
            work, EmitRoute(work, redactor: .ofSecrets), QueueRoutes(context, presence: workers.presence),
            DeploymentRoutes(context, presence: workers.presence), MoveRoute(work), ExportRoute(work),
            BacktestRoutes(work),
            JournalRoutes(context, tasks: api.tasks, journal: reader, files: files),
            ResumeRoute(context, commands: api.commands, journal: journal),
            ConversationRoutes(context, submission: api.submission, journal: journal),
            FileRoutes(api.files), UsageRoutes(context, database: api.database), LimitRoutes(context),
        ]
        groups.append(
            MCPEndpoint(routes: groups.flatMap { $0.routes }, authorizer: api.authorizer, workers: workers.presence))
        server = APIServer(context, groups: groups, authorizer: api.authorizer)
        routeTable = RouteTable(server.routes)
    }

    /// Runs a node for the time of `body`.
    static func run(
        cluster: TestCluster = TestCluster(), store: (any TaskStore)? = nil, history: StoredHistory? = nil,
        access: (any AccessPolicy)? = nil, router: ProviderRouter = .testing([]), others: OtherServers = OtherServers(),
        logins: (inout AccessConfiguration) -> Void = { _ in }, dashboard: [EmbeddedFile] = [],
        configure: (inout APIConfiguration) -> Void = { _ in }, _ body: (TestNode) async throws -> Void
    ) async throws {
        let node = try TestNode(
            cluster: cluster, store: store, history: history, access: access, router: router, others: others,
            logins: logins, dashboard: dashboard, configure)
        let background = [
            Task { await node.workers.run() },
            Task { await node.keyring.run() },
            Task { await node.workers.leases.duty.run(on: cluster, logger: node.api.context.logger) },
        ]
        defer { for task in background { task.cancel() } }
        let result: Result<Void, any Error>
        do {
            try await node.server.start()
            result = .success(try await body(node))
        } catch {
            result = .failure(error)
        }
        await node.server.stop()
        try? FileManager.default.removeItem(at: node.folder)
        try result.get()
    }
}

/// The machine's clock, which a test can set forward.
final class SkippingClock: Sendable {
    private let offset = Mutex<Int64>(0)

    func skip(seconds: Int64) { offset.withLock { $0 += seconds * 1_000_000 } }

    @Sendable func now() -> WallTime {
        WallTime(microsecondsSince1970: WallTime.system().microsecondsSince1970 + offset.withLock { $0 })
    }
}
