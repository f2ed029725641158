import Testing

@testable import Providers

@Suite("Order and measures")
struct MeasureTests {
    @Test("each strategy has its order")
    func strategies() {
        let measures = [
            RoutingMeasure(rank: 0, expectedTime: .seconds(3), cost: MicroUSD(10)),
            RoutingMeasure(rank: 1, expectedTime: .seconds(1), cost: MicroUSD(30)),
            RoutingMeasure(rank: 2, expectedTime: .seconds(2), cost: MicroUSD(1)),
            RoutingMeasure(rank: 3, expectedTime: nil, cost: MicroUSD(30)),
        ]
        #expect(RoutingStrategy.qualityFirst.order(measures) == [0, 1, 2, 3])
        #expect(RoutingStrategy.speedFirst.order(measures) == [3, 1, 2, 0], "who was never asked is tried first")
        #expect(RoutingStrategy.costOptimized.order(measures) == [2, 0, 1, 3])
        #expect(RoutingStrategy.balanced.order(measures) == [0, 1, 2, 3].sorted { sum($0) < sum($1) })
        #expect(RoutingStrategy.balanced.order([]) == [])

        /// Places by rank, speed and cost.
        func sum(_ position: Int) -> Int { [0 + 3 + 1, 1 + 1 + 2, 2 + 2 + 0, 3 + 0 + 3][position] * 10 + position }
    }

    @Test("a quantile is no less than the true one, and at most a fifth more", arguments: [0.01, 0.5, 0.9, 0.95, 1])
    func quantiles(share: Double) throws {
        var window = LatencyWindow()
        let times = (1...1_000).map { $0 * $0 * 30 }
        for time in times { window.add(.microseconds(time)) }
        let exact = Duration.microseconds(max(1_000, times[Int((share * 1_000).rounded(.up)) - 1]))
        let found = try #require(window.quantile(share))
        #expect(found >= exact && found <= exact * 1.2)
    }

    @Test("times of any length have a bucket")
    func extremes() {
        var window = LatencyWindow()
        for time in [Duration.zero, .nanoseconds(1), .seconds(1_000_000), .seconds(-1)] { window.add(time) }
        #expect(window.count == 4 && window.quantile(0.5) == .milliseconds(1))
    }

    @Test("an allowance comes back evenly, and what is larger than it ever has waits until it is full")
    func allowance() throws {
        let start = ContinuousClock.now
        var allowance = Allowance(perMinute: 120, at: start)
        for _ in 0..<10 {
            #expect(allowance.wait(for: 1, at: start) == nil)
            allowance.use(1, at: start)
        }
        let wait = try #require(allowance.wait(for: 1, at: start))
        #expect(abs(wait / .seconds(1) - 0.5) < 0.001)
        #expect(allowance.wait(for: 1, at: start + .milliseconds(501)) == nil)
        #expect(allowance.wait(for: 5_000, at: start + .seconds(6)) == nil)
        allowance.change(perMinute: 0, at: start + .seconds(6))
        allowance.use(2, at: start + .seconds(6))
        #expect(allowance.wait(for: 1, at: start + .seconds(600)) != nil)
    }

    @Test("hedges are a share of all requests")
    func hedges() {
        var allowance = HedgeAllowance()
        #expect(!allowance.isLeft)
        func taken(_ requests: Int) -> Int {
            (0..<requests).count { _ in
                allowance.requestBegan(percent: 5)
                guard allowance.isLeft else { return false }
                allowance.spend()
                return true
            }
        }
        #expect(taken(1_000) == 50)
        // Two that could not wait.
        for _ in 0..<2 { allowance.spend() }
        #expect(taken(100) == 3)
    }
}
