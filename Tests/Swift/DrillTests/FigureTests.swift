import Testing

@testable import amas_drill

@Suite("Figures")
struct FigureTests {
    private let span = FaultSpan(label: "kill leader", injected: 1, rolledBack: 3, ended: 4)

    @Test("one failure costs one request, and the whole second in which it was due")
    func availability() {
        let availability = Availability([
            operation(.read, 0...1), operation(.read, 0.5...5.5, status: nil), operation(.read, 2...3),
            operation(.read, 2.5...3),
        ])
        #expect(availability.byRequest == 0.75 && availability.byTime == 0.5)
        #expect(availability.slices.map(\.failed) == [1, 0, 0] && availability.failures == ["timeout": 1])
        #expect(availability.budgetSpent == 1.0 / 2_592.0)
    }

    @Test("a window lasts until some write succeeds; reads and repeated creations do not end it")
    func window() {
        let operations = [
            operation(.create, 0...0.25), operation(.submit, key: 2, 1...3.5), operation(.read, 1.25...1.5),
            operation(.create, 1.25...1.5), operation(.submit, key: 3, 2...2.5), operation(.submit, key: 4, 5...9),
        ]
        #expect(FaultImpact.of([span], on: operations, rate: 1).map(\.windowSeconds) == [1.5])
    }

    @Test("failures count as downtime even while other writes succeed")
    func partialOutage() {
        let operations = (0..<8).map { operation(.read, key: $0, 1...2, status: 503) } + [operation(.submit, 1...1.25)]
        #expect(FaultImpact.of([span], on: operations, rate: 4).map(\.downtimeSeconds) == [2])
    }

    @Test("quantiles go by nearest rank, and a percentage is never rounded up")
    func rounding() {
        let quantiles = Quantiles((1...30).reversed().map(Double.init))
        #expect([quantiles.p50, quantiles.p95, quantiles.p99] == [15, 29, 30])
        #expect([0.999_999_9, 0.999, 1].map(\.asPercent) == ["99.999 %", "99.900 %", "100.000 %"])
    }

    @Test("the month is rate times mean cost, and its bound agrees with the normal approximation")
    func month() throws {
        let impacts = (0..<100).map {
            FaultImpact(span: span, windowSeconds: 0, failed: 0, downtimeSeconds: $0 < 50 ? 1 : 3)
        }
        let month = try #require(ModelledMonth(impacts, rates: ["kill leader": 10, "ring": 1]))
        #expect(month.expectedSeconds == 20 && month.unmeasured == ["ring"])
        // The standard error is 10 × 1 / √100.
        #expect(abs(month.upperBoundSeconds - 21.645) < 0.3)
        #expect(ModelledMonth(impacts, rates: ["ring": 1]) == nil)
    }
}
