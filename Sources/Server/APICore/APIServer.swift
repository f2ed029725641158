public import Access
public import AgentRuntime
public import Automation
public import Cache
public import Egress
public import Graph
import HTTPTypes
import HummingbirdCore
public import Logging
public import MCP
import NIOCore
import NIOPosix
public import Orchestration
public import Providers
public import RaftServer
public import Secrets
import ServiceLifecycle
public import Storage
import Synchronization
public import Telemetry

/// What the API serves from.
public struct APIServices: Sendable {
    public var cluster: any ClusterService
    /// Nil: the node runs without PostgreSQL.
    public var store: (any TaskStore)?
    /// Nil: the node runs without PostgreSQL.
    public var history: StoredHistory?
    /// For archived tasks and analytics results. Nil: every read queries PostgreSQL.
    public var cache: TieredCache?
    /// Judges who calls: `accounts`, unless somebody else shall.
    public var access: any AccessPolicy
    public var accounts: AccessControl
    /// Takes what no command carries into the audit chain.
    public var trail: AuditTrail
    /// Nil: the node runs without PostgreSQL, and the audit chain is in the replicated state alone.
    public var auditStore: (any AuditStore)?
    /// Nil: the roles alone decide.
    public var policy: PolicyAgent?
    /// Uploads and full lists of findings.
    public var files: FileStore?
    public var vault: SecretVault?
    /// Nil: the node runs without PostgreSQL.
    public var graph: GraphService?
    public var automation: Automation?
    public var mcp: MCPServers?
    /// Removes from workers' results what the cluster must not store.
    public var redact: @Sendable (String) -> String = { $0 }
    /// Whether a task may name a file in `parameters.secret_file`.
    public var allowsSecretFiles = true
    public var catalog: AgentCatalog
    /// The node keeps it current.
    public var learner = Learner()
    public var workspace: Workspace
    public var paths = PathResolver(cacheLifetime: .seconds(1))
    /// The policy in force for the targets of tasks; the default one where those who run tasks have no other.
    public var egress: @Sendable () -> EgressPolicy = { EgressPolicy() }
    public var router: ProviderRouter
    /// Providers that could be configured; those that are may be among them.
    public var catalogue: [CatalogueProvider]
    public var registry: MetricsRegistry
    /// Nil: no spans are recorded.
    public var tracer: NodeTracer?
    /// Components for `/api/v1/health` beside the cluster. Must not wait.
    public var components: @Sendable () -> [ComponentHealth]
    public var clock: @Sendable () -> WallTime

    public init(
        cluster: any ClusterService, store: (any TaskStore)?, access: (any AccessPolicy)? = nil,
        accounts: AccessControl, trail: AuditTrail, catalog: AgentCatalog,
        workspace: Workspace, router: ProviderRouter, catalogue: [CatalogueProvider] = [], registry: MetricsRegistry,
        components: @escaping @Sendable () -> [ComponentHealth] = { [] },
        clock: @escaping @Sendable () -> WallTime = { WallTime.system() }
    ) {
        self.cluster = cluster
        self.store = store
        self.access = access ?? accounts
        self.accounts = accounts
        self.trail = trail
        self.catalog = catalog
        self.workspace = workspace
        self.router = router
        self.catalogue = catalogue
        self.registry = registry
        self.components = components
        self.clock = clock
    }
}

/// The HTTP and WebSocket server of a node: `start`, then at the end `leave`, `drain` and `stop`, in this order.
public final class APIServer: Sendable {
    /// Checks the tasks that rules and schedules submit.
    public let intake: any TaskIntake
    private let configuration: APIConfiguration
    private let logger: Logger
    private let clock: @Sendable () -> WallTime
    private let group: MultiThreadedEventLoopGroup
    private let condition = ServerCondition()
    private let metrics: APIMetrics
    private let waits = Waits()
    private let streamWaits = Waits()
    private let hub: Hub
    private let socketGate: SocketGate
    private let rates: RateLimiter
    private let serviceLevels: ServiceLevels
    private let work: WorkRoutes
    private let workDuties = Mutex<Task<Void, Never>?>(nil)
    /// Nil: plaintext.
    private let certificate: ServerCertificate?
    /// That for everybody first.
    private let listeners: [Listener]
    private let running = Mutex<[Running]>([])
    private let accessChecks = Mutex<RepeatedTask?>(nil)

    private struct Listener: Sendable {
        var address: PeerAddress
        var responder: Responder
    }

    private struct Running: Sendable {
        var group: ServiceGroup
        var task: Task<Void, any Error>
        var port: Int
    }

    public init(_ configuration: APIConfiguration, _ services: APIServices, logger: Logger) {
        self.configuration = configuration
        self.logger = logger
        clock = services.clock
        let limits = configuration.limits
        let metrics = APIMetrics(registry: services.registry)
        let progress = ProgressBoard(limit: limits.progressTasks)
        let origins = CrossOrigin(allowed: configuration.allowedOrigins)
        let policy = services.policy.map { PolicyGate(agent: $0, decisions: metrics.policyDecisions) }
        let gate = SocketGate(
            access: services.access, accounts: services.accounts, trail: services.trail, policy: policy,
            origins: origins, cluster: services.cluster, condition: condition, metrics: metrics, limits: limits)
        group = MultiThreadedEventLoopGroup(numberOfThreads: configuration.eventLoops)
        hub = Hub(
            services.cluster, progress: progress, metrics: metrics, limits: limits, clock: services.clock, group: group,
            logger: logger)
        let handlers = Handlers(
            cluster: services.cluster, accounts: services.accounts, trail: services.trail, policy: policy,
            auditStore: services.auditStore, store: services.store, history: services.history, cache: services.cache,
            files: services.files,
            automation: services.automation, allowsSecretFiles: services.allowsSecretFiles,
            catalog: services.catalog, learner: services.learner, sizes: TargetSizes(services.workspace, paths: services.paths),
            workspace: services.workspace,
            egress: services.egress, router: services.router, catalogue: services.catalogue,
            components: services.components,
            registry: services.registry, spans: services.tracer?.spans, limits: limits, metrics: metrics,
            condition: condition, progress: progress, workers: WorkerPresence(cluster: services.cluster), mcp: services.mcp,
            submissions: SubmissionGate(limit: limits.pendingSubmissions), waits: waits, streamWaits: streamWaits, sockets: gate,
            version: configuration.version, clock: services.clock, logger: logger)
        rates = RateLimiter(
            configuration.rates, capacity: limits.countedRequests, cluster: services.cluster, loop: group.next())
        serviceLevels = ServiceLevels(cluster: services.cluster, clock: services.clock)
        let responder = Responder(
            table: RouteTable([]), access: services.access, cluster: services.cluster, trail: services.trail, limits: limits, metrics: metrics,
            serviceLevels: serviceLevels, tracer: services.tracer, origins: origins, proxies: configuration.proxies,
            rates: rates,
            condition: condition, isSecure: configuration.tls != nil,
            nodeName: configuration.showsNode ? services.cluster.name(of: services.cluster.identity.node) : nil,
            clock: services.clock, logger: logger)
        let sessions = BrowserSessions(
            cluster: services.cluster, accounts: services.accounts, trail: services.trail, origins: origins,
            limits: limits, hasTLS: configuration.tls != nil)
        let dashboard = DashboardFiles(
            files: Dictionary(uniqueKeysWithValues: configuration.dashboard.map { ($0.path, $0.bytes) }))
        work = WorkRoutes(services, handlers: handlers)
        let queues = QueueRoutes(cluster: services.cluster, presence: handlers.workers, limits: limits)
        queues.register(in: services.registry)
        let core = handlers.routes()
        let endpoint = MCPEndpoint(
            tools: ClusterTools(handlers: handlers, routes: core, rates: rates), origins: origins, limits: limits,
            version: configuration.version)
        let extensions: [Route] = work.routes + queues.routes + MCPServerRoutes(handlers: handlers).routes + [endpoint.route]
        let routes: [Route] =
            [BatchRoute(handlers: handlers, rates: rates).route] + core + extensions + sessions.routes + dashboard.routes + AutomationRoutes(handlers: handlers).routes
            + UploadRoutes(services, limits: limits).routes + SecretRoutes(services, limits: limits).routes
            + GraphRoutes(services, handlers: handlers).routes
            + ModelRoutes(services, sizes: handlers.sizes, limits: limits).routes + [
                serviceLevels.route, ProviderChecks(router: services.router, limits: limits).route,
            ]
        listeners = Self.listeners(configuration, routes, handlers, responder)
        certificate = configuration.tls.map { _ in ServerCertificate() }
        services.registry.gauge(
            "amas_http_certificate_expiry_timestamp_seconds",
            help: "Expiry time of the HTTP server certificate; absent without TLS.", unit: .seconds,
            sampledBy: { [certificate] in certificate?.endsAt.map { Double($0) } })
        intake = HandlersIntake(handlers: handlers)
        self.metrics = metrics
        socketGate = gate
    }

    private static func listeners(
        _ configuration: APIConfiguration, _ routes: [Route], _ handlers: Handlers, _ responder: Responder
    ) -> [Listener] {
        func listener(_ address: PeerAddress, _ routes: [Route]) -> Listener {
            var responder = responder
            let all = OpenAPI.completed(routes, version: configuration.version)
            responder.table = RouteTable(all.map(handlers.guarded))
            return Listener(address: address, responder: responder)
        }
        let address = PeerAddress(host: configuration.host, port: configuration.port)
        guard let administration = configuration.administration else { return [listener(address, routes)] }
        return [listener(address, routes.filter { !$0.isAdministrative }), listener(administration, routes)]
    }

    /// The port that everybody is served on; nil before `start` has returned.
    public var port: Int? { running.withLock { $0.first?.port } }
    /// That of administration, if it has one of its own.
    public var administrationPort: Int? { running.withLock { $0.count > 1 ? $0[1].port : nil } }

    /// What is served, be it where administration is.
    var routes: [Route] { listeners.last?.responder.table.routes ?? [] }

    /// Binds and serves. Returns once connections are accepted.
    /// - Throws: `ListenError`, or why the certificate cannot be used. What has begun ends with `stop`.
    public func start() async throws {
        if let certificate, let files = configuration.tls { try await load(files, into: certificate) }
        hub.start()
        rates.start()
        workDuties.withLock { [work] in $0 = Task { await work.run() } }
        serviceLevels.start(on: group.next())
        warnOfUnknownRoutes(configuration.rates)
        let pause = TimeAmount.milliseconds(configuration.limits.accessCheckMilliseconds)
        let checks = group.next().scheduleRepeatedTask(initialDelay: pause, delay: pause) { [streamWaits] _ in
            streamWaits.check()
        }
        accessChecks.withLock { $0 = checks }
        for listener in listeners {
            let begun: Running
            do {
                begun = try await start(listener)
            } catch {
                throw ListenError(address: listener.address, cause: error)
            }
            running.withLock { $0.append(begun) }
        }
    }

    private func start(_ listener: Listener) async throws -> Running {
        let bound = AsyncThrowingStream<Int, any Error>.makeStream()
        let responder = listener.responder
        let service = try builder.buildServer(
            configuration: ServerConfiguration(
                address: .hostname(listener.address.host, port: listener.address.port), serverName: nil,
                backlog: configuration.limits.backlog,
                availableConnectionsDelegate: .maximum(configuration.limits.connections, logger: logger)),
            eventLoopGroup: group, logger: logger,
            responder: { request, writer, channel in try await responder.respond(request, writer, channel) },
            onServerRunning: { channel in
                // Before the first connection is accepted, and before anybody is told that there is a server.
                try? await channel.eventLoop.submit { try CloseOnExec.set(channel) }.get()
                bound.continuation.yield(channel.localAddress?.port ?? 0)
                bound.continuation.finish()
            })
        let services = ServiceGroup(configuration: .init(services: [.init(service: service)], logger: logger))
        let task = Task {
            do {
                try await services.run()
                bound.continuation.finish(throwing: CancellationError())
            } catch {
                bound.continuation.finish(throwing: error)
                throw error
            }
        }
        var iterator = bound.stream.makeAsyncIterator()
        guard let port = try await iterator.next() else { throw CancellationError() }
        return Running(group: services, task: task, port: port)
    }

    private var builder: HTTPServerBuilder {
        let (limits, proxies) = (configuration.limits, configuration.proxies)
        let (gate, hub, group, certificate, condition) = (socketGate, hub, group, certificate, condition)
        let requiresLoopbackHost = configuration.requiresLoopbackHost
        let http = HTTP1Channel.Configuration(
            additionalChannelHandlers: [
                CloseOnExec(),
                RequestGuard(limits: limits, isSecure: certificate != nil, requiresLoopbackHost: requiresLoopbackHost),
                WebSocketUpgrade(gate: gate, hub: hub, proxies: proxies, limits: limits),
            ],
            idleTimeout: .seconds(limits.idleSeconds),
            httpDecoderConfiguration: .init(
                maxHeaderFieldSize: limits.headerBytes, maxHeaderListSize: limits.headerBytes,
                maxHeaderFieldCount: limits.headerFields))
        return HTTPServerBuilder { responder in
            let plain = HTTP1Channel(responder: responder, configuration: http)
            guard let certificate else { return LoopedChannel(plain, on: group) }
            let secure = SecureChannel(http: plain, certificate: certificate, condition: condition, limits: limits)
            return LoopedChannel(secure, on: group)
        }
    }

    /// Asks balancers to send nobody here: not ready from now on, and every answer closes its connection. Requests and
    /// WebSockets are taken as before, because those that still come have nowhere else to go.
    public func leave() {
        guard condition.beginLeaving() else { return }
        metrics.draining.set(1)
    }

    /// Takes the node out of service: waits end, WebSockets are told and closed over `drainSpreadMilliseconds`. Returns
    /// when the last is closed. New requests are still answered.
    public func drain() async {
        leave()
        guard condition.beginDraining() else { return }
        waits.close()
        streamWaits.close()
        await hub.drain()
    }

    /// Ends the requests under way (each has its own bound), closes all connections, and frees the threads.
    /// - Parameter freesThreads: false for a process that is about to exit. Hummingbird may still use an event loop
    ///   just after its server has returned, which NIO reports as an error if the loop has shut down.
    public func stop(freesThreads: Bool = true) async {
        await drain()
        let running = running.withLock { $0 }
        for listener in running { await listener.group.triggerGracefulShutdown() }
        for listener in running {
            do {
                try await listener.task.value
            } catch {
                logger.warning("HTTP server stopped with an error", metadata: ["error": "\(error)"])
            }
        }
        hub.stop(freesThread: freesThreads)
        rates.stop()
        workDuties.withLock { $0?.cancel() }
        serviceLevels.stop()
        accessChecks.withLock { $0?.cancel() }
        guard freesThreads else { return }
        do {
            try await group.shutdownGracefully()
        } catch {
            logger.warning("HTTP threads did not shut down", metadata: ["error": "\(error)"])
        }
    }
}

extension APIServer {
    /// Shows clients another certificate from now on; connections that stand go on with theirs. If the files cannot be
    /// used the log says why, and the former certificate stays.
    public func reload(_ files: TLSFiles) async {
        guard let certificate else { return }
        do {
            try await load(files, into: certificate)
        } catch {
            logger.error("cannot reload the HTTP server certificate; the previous one stays in use: \(error)")
        }
    }

    /// Other limits hold from now on.
    public func change(_ limits: RateLimits) {
        warnOfUnknownRoutes(limits)
        rates.change(limits)
    }

    /// Only here it is known which there are.
    private func warnOfUnknownRoutes(_ limits: RateLimits) {
        let known = Set(routes.map(\.operation))
        for name in limits.routes.keys.sorted() where !known.contains(name) {
            logger.warning("rate limit configured for unknown route", metadata: ["operation": "\(name)"])
        }
    }

    /// On a thread that may block.
    private func load(_ files: TLSFiles, into certificate: ServerCertificate) async throws {
        let now = clock().microsecondsSince1970 / 1_000_000
        try await NIOThreadPool.singleton.runIfActive { try certificate.load(files, now: now) }
        let days = ((certificate.endsAt ?? now) - now) / 86_400
        logger.log(
            level: days < Self.warningDays ? .warning : .notice, "HTTP server certificate loaded",
            metadata: ["certificate": "\(files.certificate)", "days_left": "\(days)"])
    }

    private static let warningDays: Int64 = 14
}

/// An address on which the server cannot listen.
public struct ListenError: Error {
    public var address: PeerAddress
    public var cause: any Error
}
