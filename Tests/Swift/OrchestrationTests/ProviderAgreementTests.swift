import ClusterState
import Egress
import Testing

@testable import Orchestration
@testable import Providers

@Suite("What the log says of providers")
struct ProviderAgreementTests {
    @Test("the router follows it, and never goes back to an older state")
    func newest() async throws {
        let settings = ProviderSettings(
            id: "p", tier: 1, dialect: Dialect.openAIChat.rawValue, baseURL: "http://127.0.0.1:9/v1", model: "m")
        let providers = try ProviderSettings.validated([settings]) { _ in nil }
        let client = EgressClient(policy: EgressPolicy(), logger: testLogger("egress"))
        try await Nodes.run(1) { nodes in
            let cluster = nodes.members[0].cluster
            let agreement = ProviderAgreement(
                providers, settings: RouterSettings(), cluster: cluster, client: client, logger: testLogger("providers")
            )
            agreement.start()
            let before = cluster.state
            let opened = BreakerOpened(
                BreakerTrip(provider: ProviderID("p"), epoch: 0, cause: .failuresInRow(5)), Providers.BreakerPolicy())
            #expect(try await cluster.propose(.breakerOpened(opened)) == .done(count: 1))
            try await eventually("the router knows") { agreement.router.overview[0].standing.breaker == .open }
            agreement.follow(before)
            #expect(agreement.router.overview[0].standing.breaker == .open)
            await agreement.stop()
        }
        await client.shutdown()
    }
}
