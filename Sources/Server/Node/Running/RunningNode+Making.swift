import APICore
import APISupport
import AdminAPI
import Access
import Logging
import Orchestration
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

        let parts = try NodeParts(configuration, cluster: cluster, registry: registry, logger: logger)
        let executor = parts.makeExecutor()
        let api = parts.makeAPI()
        let features = try configuration.features.map { feature throws(CommandFailure) in
            try feature.make(on: parts, api: api)
        }
        let health: @Sendable () -> [ComponentHealth] = {
            NodeHealth.components(cluster: cluster, stores: parts.stores, executor: executor)
                + features.flatMap { $0.health }
        }
        ResourceMetrics.register(configuration, components: health, in: registry)
        let duties = features.flatMap { $0.duties }.map { duty in
            BackgroundService { await duty.run(on: cluster, logger: logger) }
        }
        var groups = features.flatMap { $0.routeGroups }
        let routes = groups.flatMap { $0.routes }
        groups += features.flatMap { $0.routeGroups(calling: routes) }
        groups.insert(SystemRoutes(api.context, components: health), at: 0)
        return RunningNode(
            parts: parts, output: output, executor: executor,
            services: parts.accounts.services + features.flatMap { $0.services } + duties,
            server: APIServer(api.context, groups: groups, authorizer: api.authorizer))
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
}
