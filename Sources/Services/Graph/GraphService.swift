public import Bolt
import ClusterState
public import Logging
public import Postgres
public import Storage

/// Graph analytics for one node. PostgreSQL is the source of truth; Neo4j is an optional copy.
public struct GraphService: Sendable {
    public struct Role: Sendable {
        public var cluster: ClusterIdentity
        public var isLeader: Bool

        public init(cluster: ClusterIdentity, isLeader: Bool) { (self.cluster, self.isLeader) = (cluster, isLeader) }
    }

    /// What one call of `synchronize` leaves for the next.
    public struct Progress: Sendable {
        var nextProbe = ContinuousClock.now
        var synchronized: Position?

        public init() {}
    }

    let neo4j: Neo4jGraph?
    private let feed: ChangeFeed
    private let metrics: GraphMetrics

    public init(
        postgres: PostgresPool, neo4j client: BoltClient?, directory: GraphDirectory = GraphDirectory(),
        metrics: GraphMetrics, limits: GraphLimits = GraphLimits(), logger: Logger
    ) {
        let feed = ChangeFeed(pool: postgres, limits: limits)
        (self.feed, self.metrics) = (feed, metrics)
        neo4j = client.map {
            Neo4jGraph(
                GraphProjector(
                    client: $0, feed: feed, directory: directory, metrics: metrics, limits: limits, logger: logger))
        }
    }

    public var status: GraphStatus { neo4j?.status ?? .disabled }

    /// Checks Neo4j if that is due and, on the leader, writes at most one transaction to it.
    /// - Returns: the time until the next call.
    public func synchronize(as role: Role, _ progress: inout Progress) async -> Duration {
        await neo4j?.synchronize(as: role, &progress) ?? feed.limits.probeInterval
    }

    public func closeIdleConnections() { neo4j?.closeIdleConnections() }

    /// The JSON response to a query.
    public func response(to request: GraphRequest, of cluster: ClusterIdentity) async throws(GraphError) -> [UInt8] {
        // Neo4j has no teams.
        if request.scope == nil, let result = await neo4j?.result(of: request, cluster: cluster) {
            metrics.recordQuery(.neo4j)
            return result.json(for: request, source: .neo4j)
        }
        let limits = feed.limits
        let result = try await mappingErrors {
            try await feed.pool.withSnapshot(.snapshot, of: cluster, timeout: limits.postgresTimeout) { connection in
                try await GraphReader(request: request, limits: limits) { read in
                    let statement = read.sqlStatement
                    return try [Row](
                        await connection.query(
                            statement.sql, statement.values, operation: "graph_query", timeout: limits.postgresTimeout))
                }.result()
            }
        }
        metrics.recordQuery(.postgresql)
        return result.json(for: request, source: .postgresql)
    }

    /// Invalidates the graph at once, on any node. The leader then rebuilds it.
    public func requestRebuild(of cluster: ClusterIdentity) async throws(GraphError) {
        try await mappingErrors { try await feed.setBuild(nil, of: cluster) }
    }

    private func mappingErrors<Value>(_ body: () async throws -> Value) async throws(GraphError) -> Value {
        do {
            return try await body()
        } catch {
            throw error as? GraphError ?? .storage(StorageError(postgres: error) ?? .failed(reason: "\(error)"))
        }
    }
}
