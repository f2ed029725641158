import APISupport
import APICore
import Access
import AgentRuntime
import Automation
import Cache
import ClusterState
import Egress
import Inputs
import Logging
import MCP
import Orchestration
import Providers
import Redis
import Secrets
import SecurityAgents
import Storage
import Telemetry
import Workers

/// The parts of a node that running a task needs. Features are built on them. A part that only one feature uses
/// belongs to that feature.
final class NodeParts: Sendable {
    let configuration: NodeConfiguration
    let cluster: Cluster
    let registry: MetricsRegistry
    let logger: Logger
    /// Makes every outbound call.
    let egress: EgressClient
    let traces: NodeTraces
    let providers: ProviderAgreement
    let agents: NodeAgents
    let accounts: NodeAccounts
    /// Nil without PostgreSQL.
    let stores: NodeStores?
    /// Nil without Redis.
    let redis: RedisClient?
    let cache: TieredCache
    let files: FileStore
    /// Nil without `files.s3.endpoint`.
    let objects: ObjectStore?
    let memberKeyrings: MemberKeyrings
    let vault: SecretVault
    let automation: Automation
    let mcp: MCPServers
    let workers: WorkerService
    let journal: JournalRecorder
    let learner = Learner()

    init(
        _ configuration: NodeConfiguration, cluster: Cluster, registry: MetricsRegistry, logger: Logger
    ) throws(CommandFailure) {
        self.configuration = configuration
        self.cluster = cluster
        self.registry = registry
        self.logger = logger
        agents = try NodeAgents(configuration, registry: registry)
        egress = EgressClient(
            configuration: configuration.egress, policy: configuration.egressPolicy, logger: logger,
            lookup: configuration.domainSources.hostLookup)
        traces = NodeTraces(configuration, client: egress, registry: registry, logger: logger)
        providers = try Self.providers(
            configuration, cluster: cluster, client: egress, registry: registry, logger: logger)
        memberKeyrings = MemberKeyrings(cluster: cluster)
        vault = SecretVault(keyringFile: configuration.keyringFile, otherMembers: memberKeyrings.others)
        var policy = configuration[JournalSettings.self].policy
        policy.redact = configuration.privacy.redactor(for: .storedOutput).redactDocument
        policy.vault = vault
        policy.logQuotaBytes = configuration[QuotaSettings.self].logBytes ?? configuration.inputs.files.quotaBytes
        objects = configuration.makeObjectStore(client: egress, registry: registry)
        let stores = try NodeStores(
            configuration, cluster: cluster, journal: policy, objects: objects, registry: registry, logger: logger)
        self.stores = stores
        journal = JournalRecorder(
            policy: policy, store: stores?.history.journal, state: { cluster.state }, registry: registry,
            logger: logger, clock: { cluster.wallTime })

        let caching = configuration[CacheSettings.self]
        redis = try CommandFailure.reporting {
            try caching.endpoint.map { try RedisClient($0, settings: caching.redis, logger: logger) }
        }
        cache = TieredCache(caching.cache, redis: redis, registry: registry, logger: logger)
        providers.router.shareResponses(through: cache) { [id = configuration.clusterID] in id }

        let disk = DiskFiles(directory: "\(configuration.dataFolder)/files") { cluster.state.members.count <= 1 }
        files = FileStore(stores?.files ?? disk, limits: configuration.inputs.files) { cluster.lifetimeStart }
        accounts = try NodeAccounts(configuration, cluster: cluster, client: egress, logger: logger)
        automation = Automation(
            log: ClusterAutomationLog(cluster), vault: vault, client: egress,
            owners: Owners(accounts: accounts.access, policy: accounts.policy),
            publicURL: configuration.integrations.publicURL, usesProxy: configuration.integrations.usesProxy,
            registry: registry, logger: logger, clock: { cluster.wallTime })
        mcp = MCPServers(
            configured: configuration[MCPSettings.self].servers, client: egress, vault: vault,
            tenant: Cluster.defaultTenant, version: Version.number, registry: registry)
        workers = WorkerService(cluster: cluster, registry: registry, logger: logger)
    }

    func makeExecutor() -> Executor {
        let fetcher = InputFetcher(
            scratch: configuration.scratch, files: files, client: egress, tools: agents.tools,
            limits: configuration.inputs.fetches, registry: registry)
        var runner = agents.runner(
            asking: providers.router, inputs: InputServices(fetcher: fetcher, files: files, vault: vault),
            redact: journal.policy.redact)
        runner.journal = journal
        if configuration[JournalSettings.self].streamsDrafts {
            var privacy = configuration.privacy
            // Each draft repeats the findings of the one before, so they are not counted.
            privacy.observe = { _ in }
            let redactor = privacy.redactor(for: .storedOutput)
            runner.redactDraft = { redactor.redactUnfinished($0) }
        }
        runner.source = configuration.inputs.sourcePolicy(under: configuration.privacy)
        runner.sandbox = agents.sandbox
        runner.actions = automation.perform
        runner.remoteTools = MCPTools(
            mcp, state: { [cluster] in cluster.state },
            store: { [cluster] in _ = try? await cluster.propose(.documentsChanged($0)) })
        runner.allowsSecretFiles = configuration.integrations.allowsSecretFiles
        return Executor(
            cluster: cluster, runner: runner, reporter: ProgressReporter(cluster: cluster),
            counters: ExecutionCounters(registry: registry), archive: stores?.archive(of: cluster), logger: logger)
    }

    func makeAPI() -> BaseAPI {
        let context = APIContext(
            configuration.api, cluster: cluster, access: accounts.access, trail: accounts.trail,
            policy: accounts.policy, registry: registry, tracer: traces.tracer,
            clock: { [cluster] in cluster.wallTime }, logger: logger)
        var services = APIServices(
            accounts: accounts.access, catalog: agents.catalog, workspace: agents.workspace, router: providers.router,
            automation: automation, journal: journal)
        services.store = stores?.history.tasks
        services.history = stores?.history
        services.cache = cache
        services.files = files
        services.allowsSecretFiles = configuration.integrations.allowsSecretFiles
        services.learner = learner
        services.egress = { [egress] in egress.policy }
        return BaseAPI(context, services)
    }

    private static func providers(
        _ configuration: NodeConfiguration, cluster: Cluster, client: EgressClient, registry: MetricsRegistry,
        logger: Logger
    ) throws(CommandFailure) -> ProviderAgreement {
        let metrics = RouterMetrics(registry: registry)
        for provider in configuration.providers { metrics.declare(provider.id) }
        let providers = ProviderAgreement(
            configuration.providers, settings: configuration.router, cluster: cluster, client: client,
            outgoing: configuration.privacy.outgoing(placeholderKey: try configuration.placeholderKey()),
            acceptsOpaqueContent: configuration.privacy.acceptsOpaqueContent,
            observe: metrics.observe, logger: logger)
        ModelDeprecation.warn(of: configuration.providers, logger: logger)
        ProviderMetrics.register(providers.router, cluster, in: registry)
        return providers
    }
}
