import Bolt
import JSON
import Logging
import Postgres
import Storage
import Synchronization
import Telemetry
import TestSupport
import Testing

@testable import Graph

/// A new PostgreSQL database and an emptied ArcadeDB. Tests that use it must run one at a time.
final class Fixture: Sendable {
    static let now = WallTime(microsecondsSince1970: 1_800_000_000_000_000)
    static let cluster = ClusterIdentity(clusterID: "graph-tests", generation: 1)
    static let timeout = Duration.seconds(60)
    private static let databases = Atomic(0)

    let pool: PostgresPool
    /// For the tests' own Cypher.
    let graph: BoltClient
    let service: GraphService
    let postgresOnly: GraphService
    let metrics = GraphMetrics(registry: MetricsRegistry())
    private let client: BoltClient
    private let outage = Outage()

    private final class Outage: Sendable {
        let isOn = Atomic(false)
    }

    static func with(
        migrations: Int = StorageSchema.migrations.count, version: BoltVersion = BoltVersion(5, 4),
        _ body: (Fixture) async throws -> Void
    ) async throws {
        async let arcade = ArcadeDBServer.shared()
        let server = try await PostgresServer.shared()
        let name = "graph_\(databases.add(1, ordering: .relaxed).newValue)"
        let administration = try pool(server.connectionString())
        _ = try await administration.query("CREATE DATABASE \(name)")
        await administration.close()
        let fixture = try Fixture(pool(server.connectionString(database: name)), await arcade, version)
        _ = try await PostgresMigrator(StorageSchema.migrations).migrate(fixture.pool, through: migrations)
        try await fixture.sql("INSERT INTO projection (cluster_id, generation) VALUES ('graph-tests', 1)")
        try await fixture.cypher("MATCH (n) DETACH DELETE n")
        try await body(fixture)
        await fixture.pool.close()
    }

    private static func pool(_ connection: String) throws -> PostgresPool {
        var limits = PostgresLimits()
        limits.defaultDeadline = timeout
        return PostgresPool(
            configuration: try PostgresConfiguration(connectionString: connection, limits: limits), connections: 2,
            logger: silent)
    }

    private static var silent: Logger { Logger(label: "graph-tests") { _ in SwiftLogNoOpLogHandler() } }

    private init(_ pool: PostgresPool, _ server: ArcadeDBServer, _ version: BoltVersion) throws {
        var configuration = BoltConfiguration(host: "127.0.0.1", port: server.port)
        (configuration.user, configuration.password) = (ArcadeDBServer.user, ArcadeDBServer.password)
        (configuration.database, configuration.versions) = (ArcadeDBServer.database, [version])
        var limits = GraphLimits()
        (limits.batchTasks, limits.edgesPerStep, limits.catchUpTimeout, limits.cooldown) = (7, 12, .zero, .zero)
        (limits.neo4jTimeout, limits.postgresTimeout, limits.probeTimeout) = (Self.timeout, Self.timeout, Self.timeout)
        self.pool = pool
        graph = try BoltClient(configuration) { _ in ["127.0.0.1"] }
        client = try BoltClient(configuration) { [outage] (_) throws(BoltError) in
            if outage.isOn.load(ordering: .relaxed) { throw .unavailable("outage") }
            return ["127.0.0.1"]
        }
        service = GraphService(postgres: pool, neo4j: client, metrics: metrics, limits: limits, logger: Self.silent)
        postgresOnly = GraphService(postgres: pool, neo4j: nil, metrics: metrics, limits: limits, logger: Self.silent)
    }

    func setOutage(_ isOn: Bool) {
        outage.isOn.store(isOn, ordering: .relaxed)
        client.closeIdleConnections()
    }

    @discardableResult
    func sql(_ text: String, _ values: [PostgresValue] = []) async throws -> PostgresRows {
        try await pool.query(text, values)
    }

    @discardableResult
    func cypher(_ text: String) async throws -> [BoltRecord] {
        try await graph.run(BoltStatement(text), timeout: Self.timeout)
    }

    @discardableResult
    func step(as cluster: ClusterIdentity = Fixture.cluster, isLeader: Bool = true) async -> GraphStatus.State {
        await service.neo4j?.step(GraphService.Role(cluster: cluster, isLeader: isLeader))
        return service.status.state
    }

    func synchronize(as cluster: ClusterIdentity = Fixture.cluster) async throws {
        for _ in 0..<200 where ![.behind, .rebuilding].contains(await step(as: cluster)) { break }
        try #require(service.status == GraphStatus(state: .current))
    }

    /// The response, once it has been checked against the one that PostgreSQL alone gives.
    @discardableResult
    func response(_ request: GraphRequest, from source: GraphSource? = nil) async throws -> JSONValue {
        func fields(_ service: GraphService) async throws -> [String: JSONValue] {
            do {
                return JSONValue.read(try await service.response(to: request, of: Self.cluster))?.objectValue ?? [:]
            } catch {
                guard case .taskNotFound(let id) = error else { throw error }
                return ["not_found": .string(id)]
            }
        }
        var (actual, expected) = (try await fields(service), try await fields(postgresOnly))
        if let source, actual["not_found"] == nil {
            #expect(actual["source"] == .string(source.rawValue), "\(request)")
        }
        (actual["source"], expected["source"]) = (nil, nil)
        let texts = [actual, expected].map { String(decoding: JSONValue(members: $0).written(), as: UTF8.self) }
        try #require(texts[0] == texts[1], "\(request)")
        return JSONValue(members: actual)
    }
}

extension GraphRequest {
    init(
        _ query: GraphQuery, _ values: [GraphParameter: String] = [:], hiding: [String] = [], tenant: String = "default"
    ) {
        self.init(query, values.mapValues { Int($0).map(Value.integer) ?? .text($0) }, tenant: tenant, now: Fixture.now)
        hiddenCreators = hiding
    }
}

extension JSONValue {
    func column(_ name: String) -> [JSONValue] { (self["rows"]?.arrayValue ?? []).compactMap { $0[name] } }
    func numbers(_ name: String) -> [Double?] { column(name).map(\.numberValue) }
}
