import API
import Access
import AgentRuntime
import Automation
import ClusterState
import Egress
import Inputs
import Logging
import MCP
import Orchestration
import Providers
import Raft
import Secrets
import SecurityAgents
import Storage
import Telemetry

extension RunningNode {
    /// Makes every part from the configuration; nothing runs yet.
    /// - Parameter wishes: takes what the cluster wants of this process.
    static func make(
        _ configuration: NodeConfiguration, wishes: AsyncStream<ProcessSignals.Request>.Continuation
    ) async throws(CommandFailure) -> RunningNode {
        let registry = MetricsRegistry()
        let configuration = countingRedactions(configuration, in: registry)
        let standing = LoggedStanding()
        let output = startLogging(configuration, standing: standing, registry: registry)
        let logger = Logger(label: "amas")
        ProcessMetrics.register(in: registry)
        BuildInfo(version: Version.number).register(in: registry)
        registry.info("amas_node_info", help: "Identity of this member.", labels: ["name": configuration.name])

        let metrics = NodeMetrics(registry: registry)
        let hooks = Cluster.Hooks(metrics: metrics, standing: standing, output: output, logger: logger, wishes: wishes)
        let cluster = try await Cluster.open(configuration, hooks: hooks, logger: logger)
        metrics.register(cluster)

        let agents = try NodeAgents(configuration)
        let egress = EgressClient(
            configuration: configuration.egress, policy: configuration.egressPolicy, logger: logger,
            lookup: configuration.domainSources.hostLookup)
        let traces = NodeTraces(configuration, client: egress, registry: registry, logger: logger)
        let providers = providers(configuration, cluster: cluster, client: egress, registry: registry, logger: logger)
        let stores = try NodeStores(configuration, cluster: cluster, registry: registry, logger: logger)
        let cache = try NodeCache(configuration.cache, registry: registry, logger: logger)
        providers.router.shareResponses(through: cache.cache) { configuration.clusterID }
        let disk = DiskFiles(directory: "\(configuration.dataFolder)/files") { cluster.state.members.count <= 1 }
        let files = FileStore(stores?.files ?? disk, limits: configuration.inputs.files)
        let vault = SecretVault(keyringFile: configuration.keyringFile)
        let fetcher = InputFetcher(
            scratch: configuration.scratch, files: files, client: egress, tools: agents.tools,
            limits: configuration.inputs.fetches, registry: registry)
        let accounts = try NodeAccounts(configuration, cluster: cluster, client: egress, logger: logger)
        let automation = Automation(
            log: ClusterAutomationLog(cluster), vault: vault, client: egress,
            owners: Owners(accounts: accounts.access, policy: accounts.policy),
            publicURL: configuration.integrations.publicURL, registry: registry, logger: logger)
        var runner = agents.runner(
            asking: providers.router, inputs: InputServices(fetcher: fetcher, files: files, vault: vault),
            redact: configuration.privacy.redactor(for: .storedOutput).redactDocument)
        runner.actions = automation.perform
        let mcp = MCPServers(
            configured: configuration.mcp.servers, client: egress, vault: vault, tenant: Cluster.defaultTenant,
            version: Version.number, registry: registry)
        runner.remoteTools = MCPTools(mcp, state: { cluster.state }, store: { _ = try? await cluster.propose(.documentsChanged($0)) })
        runner.allowsSecretFiles = configuration.integrations.allowsSecretFiles
        let executor = Executor(
            cluster: cluster, runner: runner,
            reporter: ProgressReporter(cluster: cluster), counters: ExecutionCounters(registry: registry),
            archive: stores?.archive(of: cluster), logger: logger)
        let graph = try NodeGraph(
            configuration, cluster: cluster, postgres: stores?.pools.first, catalog: agents.catalog, egress: egress,
            registry: registry, logger: logger)
        var services = APIServices(
            cluster: cluster, store: stores?.history.tasks, accounts: accounts.access, trail: accounts.trail,
            catalog: agents.catalog, workspace: agents.workspace, router: providers.router,
            catalogue: configuration.catalogue, registry: registry,
            components: {
                NodeHealth.components(cluster: cluster, stores: stores, executor: executor) + [cache.health] + graph.health
            })
        ResourceMetrics.register(configuration, components: services.components, in: registry)
        LearningMetrics.register(services.learner, cluster, in: registry)
        let learning = LearningService(
            services.learner, cluster: cluster, store: stores?.history.learning, logger: logger)
        services.tracer = traces.tracer
        (services.history, services.cache) = (stores?.history, cache.cache)
        (services.files, services.vault) = (files, vault)
        services.egress = { egress.policy }
        services.policy = accounts.policy
        (services.mcp, services.redact) = (mcp, configuration.privacy.redactor(for: .storedOutput).redactDocument)
        services.graph = graph.service
        services.auditStore = stores?.audit
        (services.automation, services.allowsSecretFiles) = (automation, runner.allowsSecretFiles)
        let server = APIServer(configuration.api, services, logger: logger)
        return RunningNode(
            configuration: configuration, output: output, logger: logger, cluster: cluster, egress: egress,
            traces: traces, providers: providers, agents: agents, stores: stores, cache: cache, executor: executor,
            learning: BackgroundService(learning.run),
            fileExpiry: BackgroundService(FileExpiry(files, cluster: cluster, logger: logger).run),
            dispatcher: BackgroundService(Dispatcher(automation, intake: server.intake).run),
            databaseServices: stores.map { stores in
                [
                    IntegrationProjector(automation, cluster: cluster, tables: stores.integrations).run,
                    DirectoryProjector(cluster: cluster, catalog: agents.catalog, tables: stores.directory, logger: logger).run,
                    Housekeeping(cluster: cluster, maintenance: stores.maintenance, registry: registry, logger: logger).run,
                    graph.run,
                ].map(BackgroundService.init)
            } ?? [], accounts: accounts, server: server)
    }

    private static func countingRedactions(
        _ configuration: NodeConfiguration, in registry: MetricsRegistry
    ) -> NodeConfiguration {
        let redactions = registry.counters(
            "amas_pii_redactions_total", help: "Personal data and credentials redacted from logs, results and prompts.",
            labels: [.known("entity", PIIKind.allCases.map(\.rawValue))])
        var configuration = configuration
        configuration.privacy.observe = { redactions.with($0.rawValue).increment() }
        return configuration
    }

    /// From here on every logger of the process writes there.
    private static func startLogging(
        _ configuration: NodeConfiguration, standing: LoggedStanding, registry: MetricsRegistry
    ) -> LogOutput {
        let output = LogOutput(
            source: configuration.logSource, format: configuration.logFormat == "text" ? .text : .json,
            level: Logger.Level(rawValue: configuration.logLevel) ?? .info, registry: registry,
            clock: { WallTime.system() }, redact: configuration.privacy.redactor(for: .logs).redact,
            sink: .standardError)
        LoggingSystem.bootstrap(
            output.makeHandler, metadataProvider: .multiplex([LogContext.metadataProvider, standing.metadataProvider]))
        return output
    }

    private static func providers(
        _ configuration: NodeConfiguration, cluster: Cluster, client: EgressClient, registry: MetricsRegistry,
        logger: Logger
    ) -> ProviderAgreement {
        let metrics = RouterMetrics(registry: registry)
        for provider in configuration.providers { metrics.declare(provider.id) }
        let providers = ProviderAgreement(
            configuration.providers, settings: configuration.router, cluster: cluster, client: client,
            outgoing: configuration.privacy.outgoing, acceptsOpaqueContent: configuration.privacy.acceptsOpaqueContent,
            observe: metrics.observe, logger: logger)
        ModelDeprecation.warn(of: configuration.providers, logger: logger)
        ProviderMetrics.register(providers.router, cluster, in: registry)
        return providers
    }
}
