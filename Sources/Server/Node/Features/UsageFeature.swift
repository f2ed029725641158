import APISupport
import GatewayAPI
import APICore
import ClusterState
import Orchestration
import Providers
import Storage
import Telemetry
import Threads

/// The settings under `usage`.
struct UsageSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "usage.retention_days", kind: .integer(1...36_500), standard: "400",
            meaning: "How long the usage ledger keeps a model call."),
        Setting(
            key: "usage.buffer_calls", kind: .integer(100...10_000_000), standard: "200000",
            meaning: "Model calls that a node keeps for the usage ledger while PostgreSQL is unavailable."),
    ]

    let retentionDays: Int
    let bufferCalls: Int

    init(_ reader: inout SettingReader, files: SettingFiles) {
        retentionDays = reader.integer("usage.retention_days")
        bufferCalls = reader.integer("usage.buffer_calls")
    }
}

/// Serves, writes and expires the usage ledger, and keeps the quotas of keys and teams current.
struct UsageFeature: NodeFeature {
    private static let cleanupInterval = Duration.seconds(600)
    private static let samplingInterval = Duration.seconds(1)
    private static let budgetsInMetrics = 200

    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]
    let services: [BackgroundService]

    init(_ settings: UsageSettings, on node: NodeParts, api: BaseAPI) {
        let cluster = node.cluster
        let router = node.providers.router
        let store = node.stores?.history.usage
        let recorder = UsageRecorder(
            router: router, store: store, bufferCalls: settings.bufferCalls, state: { cluster.state },
            clock: { cluster.wallTime }, registry: node.registry, logger: node.logger)
        let sampling = BackgroundService(from: .beforeListening) {
            while !Task.isCancelled {
                let tenant = Cluster.defaultTenant
                // Replaying the log would count old tokens as new ones.
                let quotas = cluster.hasRecovered ? cluster.state.quotas(tenant: tenant) : []
                router.sampleTokens(of: quotas, tenant: tenant)
                try? await Task.sleep(untilNextMultipleOf: Self.samplingInterval)
            }
        }
        Self.registerBudgetMetrics(of: router, on: cluster, in: node.registry)
        routeGroups = [UsageRoutes(api.context, database: api.database), LimitRoutes(api.context)]
        services = [BackgroundService(from: .beforeListening, recorder.run), sampling]
        duties = [Self.quotaCleanup(on: cluster), Self.expiry(in: store, days: settings.retentionDays, on: cluster)]
    }

    private static func registerBudgetMetrics(
        of router: ProviderRouter, on cluster: Cluster, in registry: MetricsRegistry
    ) {
        registry.gauges(
            "amas_budget_used_ratio",
            help: "Spent part of a daily or monthly budget, for the \(budgetsInMetrics) most used budgets.",
            unit: .ratio, labels: ["holder", "period"],
            sampledBy: {
                let tenant = Cluster.defaultTenant
                let state = cluster.state
                let quotas = state.quotas(tenant: tenant).filter { !state.isRevoked($0.holder, tenant: tenant) }
                return router.budgetUse(of: quotas, tenant: tenant).prefix(budgetsInMetrics).map {
                    MetricSample([$0.holder, $0.period], $0.ratio)
                }
            })
        registry.gauge(
            "amas_budget_waiting_calls", help: "Model calls on this node that wait for a budget or a token rate.",
            sampledBy: { Double(router.callsWaitingForBudgets) })
    }

    private static func quotaCleanup(on cluster: Cluster) -> LeaderDuty {
        LeaderDuty(
            name: "remove the limits of revoked keys", wakesOn: LeaderDuty.timeOnly, timing: .paced(by: cleanupInterval)
        ) { _ in
            let tenant = Cluster.defaultTenant
            for quota in cluster.state.quotas(tenant: tenant)
            where cluster.state.isRevoked(quota.holder, tenant: tenant) {
                _ = try await cluster.propose(cluster.state.storing(Quota(of: quota.holder), tenant: tenant))
            }
            return .sleep(cleanupInterval)
        }
    }

    private static func expiry(in store: UsageStore?, days: Int, on cluster: Cluster) -> LeaderDuty {
        LeaderDuty(
            name: "delete expired usage in PostgreSQL", wakesOn: LeaderDuty.timeOnly,
            timing: .paced(by: cleanupInterval)
        ) { _ in
            guard let store, cluster.state.keepsUsage, let identity = ClusterIdentity(cluster.state) else {
                return .idle
            }
            let cutoff = WallTime(unsigned: cluster.clockReading.cutoff(days: UInt32(clamping: days)) ?? 0)
            try await store.removeCalls(before: cutoff, of: identity)
            return .sleep(cleanupInterval)
        }
    }
}
