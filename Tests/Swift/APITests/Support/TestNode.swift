import API
import Access
import AgentRuntime
import Automation
import BuiltinAgents
import Cache
import Egress
import Foundation
import Logging
import Providers
import RaftServer
import Secrets
import Storage
import Synchronization
import Telemetry

/// A real server on a free port over a `TestCluster`, with a workspace folder of its own.
final class TestNode: Sendable {
    static let key = "the-key-of-the-tests"

    let cluster: TestCluster
    /// Runs only where a test starts it: it writes to the log by itself.
    let accounts: AccessControl
    let trail: AuditTrail
    let server: APIServer
    let router: ProviderRouter
    let registry = MetricsRegistry()
    let folder: URL
    let automation: Automation
    let clock = SkippingClock()
    var port: Int { server.port ?? 0 }

    private init(
        cluster: TestCluster, store: (any TaskStore)?, history: StoredHistory?, access: (any AccessPolicy)?,
        router: ProviderRouter, others: OtherServers, logins: (inout AccessConfiguration) -> Void,
        _ change: (inout APIConfiguration) -> Void
    ) throws {
        self.cluster = cluster
        self.router = router
        folder = FileManager.default.temporaryDirectory.appendingPathComponent("amas-api-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try Data("let x = 1\n".utf8).write(to: folder.appendingPathComponent("one.swift"))
        var configuration = APIConfiguration(host: "127.0.0.1", port: 0, version: "1.2.3")
        configuration.limits.drainSpreadMilliseconds = 20
        configuration.limits.closeMilliseconds = 100
        change(&configuration)
        var logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        logger.logLevel = .critical
        let log = ClusterAccessLog(cluster)
        let trail = AuditTrail(log: log, logger: logger)
        var settings = AccessConfiguration()
        settings.passwordCost.iterationsLog2 = 4
        logins(&settings)
        accounts = AccessControl(
            log: log, node: cluster.identity.node, operatorKey: OperatorKey(Self.key),
            identityProvider: others.identityProvider, configuration: settings,
            clock: { UInt64(WallTime.system().microsecondsSince1970) }, logger: logger,
            failed: { trail.note($0, tenant: $1) })
        self.trail = trail
        var services = APIServices(
            cluster: cluster, store: store, access: access, accounts: accounts, trail: trail, catalog: .builtIn(),
            workspace: try Workspace(roots: [folder.path]), router: router,
            catalogue: [CatalogueProvider(id: "far", tier: 3, dialect: "cohere_chat", model: "m")], registry: registry)
        services.history = history
        services.cache = TieredCache(TieredCache.Settings(), redis: nil, registry: registry, logger: logger)
        var fileLimits = FileLimits()
        fileLimits.uploadBytes = 2 << 20
        services.files = FileStore(DiskFiles(directory: folder.path + "/.amas") { true }, limits: fileLimits)
        services.vault = SecretVault(keyringFile: folder.path + "/keyring")
        var policy = EgressPolicy()
        (policy.userSchemes, policy.allowPrivate) = ([.http, .https], ["127.0.0.1/32"].compactMap { IPRange($0) })
        // No test reaches a server by name.
        let client = EgressClient(policy: policy, logger: logger) { _ in .failure(.notFound) }
        automation = Automation(
            log: ClusterAutomationLog(cluster), vault: SecretVault(keyringFile: folder.path + "/keyring"), client: client,
            owners: Owners(accounts: accounts, policy: others.policy), publicURL: "https://amas.example", registry: registry,
            logger: logger, clock: clock.now)
        services.automation = automation
        if others.allowsLoopback { services.egress = { client.policy } }
        services.policy = others.policy
        services.graph = others.graph
        services.paths = others.paths
        server = APIServer(configuration, services, logger: logger)
    }

    /// Runs a node for the time of `body`.
    static func run(
        cluster: TestCluster = TestCluster(), store: (any TaskStore)? = nil, history: StoredHistory? = nil,
        access: (any AccessPolicy)? = nil, router: ProviderRouter = .testing([]), others: OtherServers = OtherServers(),
        logins: (inout AccessConfiguration) -> Void = { _ in },
        configure: (inout APIConfiguration) -> Void = { _ in }, _ body: (TestNode) async throws -> Void
    ) async throws {
        let node = try TestNode(
            cluster: cluster, store: store, history: history, access: access, router: router, others: others,
            logins: logins, configure)
        let result: Result<Void, any Error>
        do {
            try await node.server.start()
            result = .success(try await body(node))
        } catch {
            result = .failure(error)
        }
        await node.server.stop()
        try? FileManager.default.removeItem(at: node.folder)
        try result.get()
    }
}

/// The machine's clock, which a test can set forward.
final class SkippingClock: Sendable {
    private let offset = Mutex<Int64>(0)

    func skip(seconds: Int64) { offset.withLock { $0 += seconds * 1_000_000 } }

    @Sendable func now() -> WallTime {
        WallTime(microsecondsSince1970: WallTime.system().microsecondsSince1970 + offset.withLock { $0 })
    }
}
