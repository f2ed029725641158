import ClusterState
import Orchestration
import SwiftProtobuf
import Testing

@Suite("The budget reservations of a backtest")
struct BacktestReservationTests {
    @Test("a reservation lasts until its request times out, even if its node dies")
    func lifetime() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        var request = BacktestRequested()
        request.spec.grant.user = "ada"
        request.spec.agent = "code_analysis"
        request.spec.queue = "q"
        request.spec.budgetMicroUsd = 100
        request.runs = [.with { $0.taskID = "t" }]
        cluster.apply(.backtestRequested(request), inSession: true)
        var place = BacktestPlace()
        place.backtest = try #require(cluster.state.backtests.first).id
        let key = try #require(TaskKey(tenant: "default", id: "t"))
        let reserver = BudgetReserver(cluster: cluster, key: key, holder: StepHolder(), backtest: place)

        // Only the proposed lifetime matters, so the run needs no lease. `LastingReservationTests` has the expiry.
        _ = try? await reserver.reserve(oneOf: [], for: .seconds(600))
        guard case .budgetReserved(let reservation)? = cluster.proposals.last else {
            Issue.record("no reservation was proposed")
            return
        }
        #expect(reservation.timeoutMilliseconds >= 600_000)
    }
}
