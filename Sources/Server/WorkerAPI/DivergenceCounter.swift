import Telemetry

/// Counts the divergences that workers report outside dry replays.
struct DivergenceCounter: Sendable {
    enum Outcome: String, CaseIterable {
        case failed, continued
    }

    private let family: CounterFamily

    init(_ registry: MetricsRegistry) {
        family = registry.counters(
            "amas_replay_divergences_total",
            help: "Replays that left the stored path, reported through this node: the step failed or continued.",
            labels: ["queue", .known("outcome", Outcome.allCases.map(\.rawValue))], maximumSeries: 1_000)
    }

    /// Creates a queue's series at 0, because Prometheus sees no increase in the first sample of a series.
    func prepare(_ queue: String) {
        for outcome in Outcome.allCases { _ = family.with(queue, outcome.rawValue) }
    }

    func count(_ outcome: Outcome, in queue: String) { family.with(queue, outcome.rawValue).increment() }
}
