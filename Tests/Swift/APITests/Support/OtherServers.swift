import Access
import AgentRuntime
import Egress
import Foundation
import Graph
import JSON
import Logging
import LoopbackServer
import Telemetry
import TestSupport

/// Servers that have a say in who may use a node. None, unless a test has some.
struct OtherServers {
    var identityProvider: IdentityProvider?
    var policy: PolicyAgent?
    var graph: GraphService?
    /// Stands for the workspace's file system.
    var paths = PathResolver()
    /// Whether tasks may name servers on loopback.
    var allowsLoopback = false

    init() {}

    /// - Parameter agent: is asked as Open Policy Agent would be.
    init(policy agent: LoopbackServer) throws {
        let url = try EgressURL(agent.url("/v1/data/amas/authz/allow"))
        policy = PolicyAgent(
            PolicySettings(url: url, timeout: .seconds(30)), client: Self.client(for: url.endpoint),
            logger: Self.logger)
    }

    /// - Parameter folder: keeps what the provider has published; the node writes it in the background.
    init(identityProvider settings: IdentityProviderSettings, keeping folder: TemporaryFolder) {
        identityProvider = IdentityProvider(
            settings, client: Self.client(for: settings.endpoint), file: "\(folder.path)/identity-provider.json",
            clock: { UInt64(WallTime.system().microsecondsSince1970) }, logger: Self.logger)
    }

    private static var logger: Logger { Logger(label: "test") { _ in SwiftLogNoOpLogHandler() } }

    private static func client(for endpoint: Endpoint) -> EgressClient {
        var policy = EgressPolicy()
        policy.operatorEndpoints = [endpoint]
        return EgressClient(policy: policy, logger: logger)
    }
}
