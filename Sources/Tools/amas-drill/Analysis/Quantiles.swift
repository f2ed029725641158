/// By nearest rank, so each is a value that occurred; all 0 if there is none.
struct Quantiles: Codable, Sendable {
    let p50, p95, p99, max: Double

    init(_ values: [Double]) {
        let sorted = values.sorted()
        func percentile(_ percent: Int) -> Double {
            sorted.isEmpty ? 0 : sorted[(sorted.count * percent + 99) / 100 - 1]
        }
        (p50, p95, p99, max) = (percentile(50), percentile(95), percentile(99), percentile(100))
    }
}
