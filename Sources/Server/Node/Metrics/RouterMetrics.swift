import Providers
import Synchronization
import Telemetry

/// Counts what this node's router does to get answers.
final class RouterMetrics: Sendable {
    private let calls: CounterFamily
    private let durations: HistogramFamily
    private let skips: CounterFamily
    private let hedges: Counter
    private let cacheHits: Counter
    private let cacheMisses: Counter
    /// Providers that a reload added are declared at their first call.
    private let declared = Mutex<Set<ProviderID>>([])

    /// At least as many as a call can have outcomes.
    private static let outcomes = 40

    init(registry: MetricsRegistry) {
        let series = ProviderLimits().providers * Self.outcomes
        calls = registry.counters(
            "amas_ai_provider_calls_total",
            help: "Provider calls from this node by outcome; overtaken means that another provider responded first.",
            labels: ["provider", "outcome"], maximumSeries: series)
        durations = registry.histograms(
            "gen_ai_client_operation_duration_seconds",
            help: "Duration of provider calls, for streams until the last token; excludes overtaken calls.",
            unit: .seconds, labels: ["gen_ai_provider_name", "gen_ai_request_model", "error_type"],
            buckets: .generation,
            maximumSeries: series)
        skips = registry.counters(
            "amas_ai_provider_skips_total", help: "Requests on this node that skipped a provider, by reason.",
            labels: ["provider", "reason"], maximumSeries: series)
        hedges = registry.counter(
            "amas_ai_provider_hedges_total",
            help: "Hedged calls from this node: sent to a second provider because the first was slow.")
        cacheHits = registry.counter(
            "amas_cache_hits_total", help: "Cacheable requests served from the response cache.")
        cacheMisses = registry.counter(
            "amas_cache_misses_total", help: "Cacheable requests not found in the response cache.")
    }

    /// Starts a provider's counters at zero: `rate` and `increase` do not see the step from no sample to the first.
    func declare(_ provider: ProviderID) {
        for outcome in ProviderFailure.kinds + ["completed", "overtaken"] { _ = calls.with(provider.text, outcome) }
    }

    func observe(_ event: RouterEvent) {
        switch event {
        case .attempt(let attempt): count(attempt)
        case .hedge: hedges.increment()
        case .cacheLookup(let isHit): (isHit ? cacheHits : cacheMisses).increment()
        }
    }

    private func count(_ attempt: ProviderAttempt) {
        let (provider, outcome) = (attempt.provider.text, attempt.outcomeName)
        if declared.withLock({ $0.insert(attempt.provider).inserted }) { declare(attempt.provider) }
        switch attempt.outcome {
        case .skipped: return skips.with(provider, outcome).increment()
        case .completed: durations.with(provider, attempt.model, "").observe(attempt.elapsed, in: .current)
        case .failed: durations.with(provider, attempt.model, outcome).observe(attempt.elapsed, in: .current)
        case .overtaken: break
        }
        calls.with(provider, outcome).increment()
    }
}
