import ClusterState
import Graph
import Logging
import LoopbackClient
import Postgres
import Storage
import Telemetry
import TestSupport
import Testing

@testable import APICore

/// A node with a real state machine and a real PostgreSQL. It keeps nothing that PostgreSQL has, and no tombstone but
/// the last.
struct StoredNode {
    let node: TestNode
    let pool: PostgresPool
    var cluster: TestCluster { node.cluster }

    static func run(
        settings change: (inout Settings) -> Void = { _ in }, configure: (inout APIConfiguration) -> Void = { _ in },
        others: OtherServers = OtherServers(), _ body: (StoredNode) async throws -> Void
    ) async throws {
        let server = try await PostgresServer.shared()
        let name = "api_\(UInt32.random(in: .min ... .max))"
        let administration = try pool(server.connectionString())
        _ = try await administration.query("CREATE DATABASE \(name)", timeout: .seconds(60))
        await administration.close()
        let database = try pool(server.connectionString(database: name))
        var settings = Settings()
        settings.retainedLimitBytes = 1
        settings.tombstoneLimit = 1
        change(&settings)
        let cluster = TestCluster(settings: settings)
        cluster.raiseVersion()
        let result: Result<Void, any Error>
        do {
            try await StorageSchema.migrate(database)
            var limits = StorageLimits()
            limits.readDeadline = .seconds(60)
            let history = StoredHistory(pool: database, limits: limits)
            var others = others
            others.graph = GraphService(
                postgres: database, neo4j: nil, metrics: GraphMetrics(registry: MetricsRegistry()),
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            try await TestNode.run(
                cluster: cluster, store: history.tasks, history: history, others: others,
                configure: { configuration in
                    configuration.limits.evidencePauseMilliseconds = 1
                    configure(&configuration)
                }
            ) { node in
                try await body(StoredNode(node: node, pool: database))
            }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        await database.close()
        try result.get()
    }

    private static func pool(_ connection: String) throws -> PostgresPool {
        PostgresPool(
            configuration: try PostgresConfiguration(connectionString: connection), connections: 2,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Writes all that waits, as the projector does; what has ended is gone then.
    func project() async throws {
        let identity = try #require(ClusterIdentity(cluster.state))
        let projection = TaskProjection(pool: pool, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let watermark = try await projection.watermark(of: identity)
        let mark = try await projection.historyMark(in: cluster.state)
        let state = cluster.state
        let items = state.outbox(limit: 400, byteLimit: .max)
        let batch = try await projection.write(
            items, of: state, after: watermark,
            history: HistoryBatch(after: mark, of: state, through: state.index))
        #expect(cluster.apply(.persisted(batch.persisted), inSession: true) == .done(count: UInt64(items.count)))
    }

    func run(_ id: String) {
        cluster.submit(id)
        end(id)
    }

    func end(_ id: String) {
        cluster.start(id)
        cluster.complete(id)
    }

    func isLive(_ id: String) -> Bool {
        TaskKey(tenant: "default", id: id).flatMap { cluster.state.task($0) } != nil
    }

    func hasTombstone(_ id: String) -> Bool {
        TaskKey(tenant: "default", id: id).flatMap { cluster.state.tombstone($0) } != nil
    }
}
