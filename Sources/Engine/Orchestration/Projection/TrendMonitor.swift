import ClusterState
public import Storage
import Synchronization
public import Telemetry

/// On the leader, keeps the sums of the trends current and exports the agents' regressions as a metric.
public final class TrendMonitor: Sendable {
    private static let foldInterval = Duration.seconds(2)
    private static let checkInterval = Duration.seconds(15)

    private let cluster: Cluster
    private let trends: TrendQueries
    private let builtInAgents: [String]
    private let samples = Mutex<[MetricSample]>([])

    public init(cluster: Cluster, trends: TrendQueries, builtInAgents: [String], registry: MetricsRegistry) {
        self.cluster = cluster
        self.trends = trends
        self.builtInAgents = builtInAgents
        registry.gauges(
            "amas_agent_regression",
            help: "1 while an agent's failures, cost or a score are clearly worse than before. Only on the leader.",
            labels: ["agent", .known("metric", Regression.Metric.names)],
            maximumSeries: (Limits.version1.agents + builtInAgents.count) * Regression.Metric.names.count,
            sampledBy: { [self] in samples.withLock { $0 } })
    }

    public var duties: [LeaderDuty] {
        let timing = LeaderDuty.Timing.paced(by: Self.foldInterval)
        let folding = LeaderDuty(name: "update the trends in PostgreSQL", wakesOn: LeaderDuty.timeOnly, timing: timing)
        {
            [self] _ in try await fold()
        }
        var checking = LeaderDuty(name: "check the agents' trends", wakesOn: LeaderDuty.timeOnly, timing: timing) {
            [self] _ in try await check()
        }
        checking.onStepDown = { [self] in samples.withLock { $0 = [] } }
        return [folding, checking]
    }

    private var identity: ClusterIdentity? {
        let state = cluster.state
        return cluster.leads && state.supportsTrends ? ClusterIdentity(state) : nil
    }

    private func fold() async throws(StorageError) -> LeaderDuty.Next {
        while let identity, !Task.isCancelled, try await trends.fold(of: identity) == TrendQueries.foldBatch {}
        return .sleep(Self.foldInterval)
    }

    private func check() async throws(StorageError) -> LeaderDuty.Next {
        guard let identity else { return .after(Self.checkInterval) }
        let state = cluster.state
        let now = cluster.wallTime
        let query = FiguresQuery(tenant: Cluster.defaultTenant, from: now, to: now)
        let agents = builtInAgents + state.agents(tenant: query.tenant).map(\.id)
        let found = try await trends.regressions(of: agents, query, in: state, of: identity)
        let worse = Set(found.map { [$0.agent, $0.metric.name] })
        let labels = agents.flatMap { agent in Regression.Metric.names.map { [agent, $0] } }
        samples.withLock { $0 = labels.map { MetricSample($0, worse.contains($0) ? 1 : 0) } }
        return .sleep(Self.checkInterval)
    }
}
