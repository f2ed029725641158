import API
import AgentRuntime
import Bolt
import ClusterState
import Egress
import Graph
import Logging
import Orchestration
import Postgres
import Providers
import RaftServer
import Storage
import Telemetry

/// Connects graph analytics to the node.
struct NodeGraph: Sendable {
    /// A graph that is further behind counts as degraded.
    private static let toleratedLagSeconds = 60.0

    /// Nil without PostgreSQL.
    let service: GraphService?
    private let cluster: Cluster

    init(
        _ configuration: NodeConfiguration, cluster: Cluster, postgres: PostgresPool?, catalog: AgentCatalog,
        egress: EgressClient, registry: MetricsRegistry, logger: Logger
    ) throws(CommandFailure) {
        let metrics = GraphMetrics(registry: registry)
        let client = try Self.client(configuration.graph, egress: egress)
        if client != nil, postgres == nil { logger.warning("neo4j.url is ignored: the graph needs postgres.url") }
        var directory = GraphDirectory()
        directory.agent = { tenant, id in
            catalog.agent(AgentID(rawValue: id)).map { ($0.name, true) }
                ?? cluster.state.agent(tenant: tenant, id: id).map { ($0.record.spec.name, false) }
        }
        directory.providerTier = { [providers = configuration.providers] id in
            providers.first { $0.id.text == id }?.tier.number
        }
        self.cluster = cluster
        service = postgres.map {
            GraphService(postgres: $0, neo4j: client, directory: directory, metrics: metrics, logger: logger)
        }
    }

    private static func client(_ settings: GraphSettings, egress: EgressClient) throws(CommandFailure) -> BoltClient? {
        guard let bolt = settings.bolt, let endpoint = settings.endpoint else { return nil }
        do throws(BoltError) {
            return try BoltClient(bolt) { (timeout) async throws(BoltError) in
                do throws(EgressError) {
                    return try await egress.resolve(operatorEndpoint: endpoint, within: timeout).map(\.description)
                } catch {
                    if case .policyDenied(let denial) = error { throw .unavailable("\(denial)") }
                    throw .unavailable("cannot resolve \(endpoint.host)")
                }
            }
        } catch {
            throw CommandFailure(code: .usage, message: "neo4j.ca_file: \(error)")
        }
    }

    func run() async {
        await service?.run {
            ClusterIdentity(cluster.state).map {
                GraphService.Role(cluster: $0, isLeader: cluster.status?.isLeader == true && cluster.hasRecovered)
            }
        }
    }

    /// Empty without Neo4j. Never down, because PostgreSQL responds instead.
    var health: [ComponentHealth] {
        guard let status = service?.status else { return [] }
        let isHealthy: Bool
        switch status.state {
        case .disabled: return []
        case .connecting, .current, .rebuilding: isHealthy = true
        case .behind: isHealthy = status.lagSeconds <= Self.toleratedLagSeconds
        case .unavailable, .refused: isHealthy = false
        }
        return [
            ComponentHealth(
                name: "graph", status: isHealthy ? .ok : .degraded,
                detail: status.detail ?? (status.state == .current ? nil : status.state.rawValue),
                figures: [("lag_seconds", status.lagSeconds)])
        ]
    }
}
