import RaftSimulation

/// The downtime of 30 days in which faults happen as often as `chaos/fault-rates.yaml` assumes, and cost what was measured.
struct ModelledMonth {
    /// With fewer samples of a kind the bound is too narrow to be trusted.
    static let trustedSamples = 30
    private static let resamples = 1_000

    let expectedSeconds: Double
    /// One-sided, at 95 %. By bootstrap over faults, not requests: the failures of one outage are not independent.
    let upperBoundSeconds: Double
    /// Of the kind that has fewest.
    let fewestSamples: Int
    /// The kinds that have a rate and were not drilled; they are not in the sum.
    let unmeasured: [String]

    /// Nil if no fault that has a rate was drilled.
    init?(_ impacts: [FaultImpact], rates: [String: Double]) {
        let samples = Dictionary(grouping: impacts, by: \.span.label)
        let kinds = rates.sorted { $0.key < $1.key }.compactMap { label, rate in
            samples[label].map { (rate: rate, costs: $0.map(\.downtimeSeconds)) }
        }
        guard let fewest = kinds.map(\.costs.count).min() else { return nil }
        func total(_ draw: ([Double]) -> [Double]) -> Double {
            kinds.reduce(0) { $0 + $1.rate * draw($1.costs).reduce(0, +) / Double($1.costs.count) }
        }
        // The same report always gives the same bound.
        var random = RandomStream(seed: 0, subject: .faults)
        let totals = (0..<Self.resamples).map { _ in
            total { costs in costs.compactMap { _ in costs.randomElement(using: &random) } }
        }
        expectedSeconds = total { $0 }
        upperBoundSeconds = Quantiles(totals).p95
        fewestSamples = fewest
        unmeasured = rates.keys.filter { samples[$0] == nil }.sorted()
    }
}
