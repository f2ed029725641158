import APISupport
import TaskAPI
import APICore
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
struct GraphFeature: NodeFeature {
    /// A graph that is further behind counts as degraded.
    private static let toleratedLagSeconds = 60.0

    let routeGroups: [any RouteGroup]
    /// Nil without PostgreSQL.
    private let service: GraphService?
    private let cluster: Cluster
    private let logger: Logger

    init(_ settings: GraphSettings, on node: NodeParts, api: BaseAPI) throws(CommandFailure) {
        cluster = node.cluster
        logger = node.logger
        let postgres = node.stores?.pools.first
        let metrics = GraphMetrics(registry: node.registry)
        let client = try Self.client(settings, egress: node.egress)
        if client != nil, postgres == nil { logger.warning("neo4j.url is ignored: the graph needs postgres.url") }
        var directory = GraphDirectory()
        directory.agent = { tenant, id in
            node.agents.catalog.agent(AgentID(rawValue: id)).map { ($0.name, true) }
                ?? node.cluster.state.agent(tenant: tenant, id: id).map { ($0.record.spec.name, false) }
        }
        directory.providerTier = { [providers = node.configuration.providers] id in
            providers.first { $0.id.text == id }?.tier.number
        }
        service = postgres.map {
            GraphService(postgres: $0, neo4j: client, directory: directory, metrics: metrics, logger: node.logger)
        }
        routeGroups = [GraphRoutes(api.context, service: service, tasks: api.tasks, cache: api.queryCache)]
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

    var services: [BackgroundService] {
        guard let service, service.status.state != .disabled else { return [] }
        let duty = LeaderDuty(
            onEveryNode: "update the graph", wakesOn: { $0.clusterID != nil }, progress: GraphService.Progress()
        ) { leadership, progress in
            guard let identity = ClusterIdentity(cluster.state) else { return .idle }
            let role = GraphService.Role(cluster: identity, isLeader: leadership != nil)
            return .sleep(await service.synchronize(as: role, &progress))
        }
        return [
            BackgroundService {
                await duty.run(on: cluster, logger: logger)
                service.closeIdleConnections()
            }
        ]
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
