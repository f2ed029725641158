import ClusterState
import FoundationEssentials
import Orchestration
import Providers
import Telemetry

/// What this node asks of AI providers, and what the cluster thinks of them.
enum ProviderMetrics {
    static func register(_ router: ProviderRouter, _ cluster: Cluster, in registry: MetricsRegistry) {
        registry.gauges(
            "amas_breaker_state", help: "State of a provider's circuit breaker: 0 closed, 1 half-open, 2 open.",
            labels: ["provider"],
            sampledBy: { router.overview.map { MetricSample([$0.configuration.id.text], $0.standing.breaker.level) } })
        registry.gauges(
            "amas_ai_provider_usable",
            help: "1 if a provider is enabled, its circuit breaker is closed and it accepts a key.",
            labels: ["provider"],
            sampledBy: { router.overview.map { MetricSample([$0.configuration.id.text], isUsable($0) ? 1 : 0) } })
        registry.gauges(
            "amas_ai_provider_calls_in_flight", help: "Provider calls in flight from this node.",
            labels: ["provider"],
            sampledBy: { router.overview.map { MetricSample([$0.configuration.id.text], Double($0.own.inFlight)) } })
        registry.gauges(
            "amas_ai_provider_keys",
            help: "A provider's API keys by state: ok, limited (temporarily) or disabled (until a probe succeeds).",
            labels: ["provider", .known("state", keyStates)], sampledBy: { router.overview.flatMap(keys) })
        registry.gauges(
            "amas_ai_provider_deprecation_timestamp_seconds",
            help: "Date on which the vendor retires the configured model; absent if unknown.",
            unit: .seconds, labels: ["provider"],
            sampledBy: {
                router.providers.compactMap { provider in
                    let earliest = provider.allModels.compactMap(\.deprecatedAfter).min()
                    return earliest.map { MetricSample([provider.id.text], $0.timeIntervalSince1970) }
                }
            })
        func tokens(_ kind: String, _ count: @escaping @Sendable (ProviderRouter.Overview) -> Double) {
            registry.counters(
                "gen_ai_client_inference_usage_\(kind)_tokens_total",
                help: "Tokens (\(kind)) used by this node's provider calls.",
                labels: ["gen_ai_provider_name"],
                sampledBy: { router.overview.map { MetricSample([$0.configuration.id.text], count($0)) } })
        }
        tokens("input") { Double($0.own.inputTokens) }
        tokens("output") { Double($0.own.outputTokens) }
        registry.counters(
            "amas_ai_provider_cost_usd_total", help: "Cost of this node's provider calls at the configured prices.",
            unit: .usd,
            labels: ["provider"],
            sampledBy: {
                router.overview.map {
                    MetricSample([$0.configuration.id.text], Double($0.own.costMicroUSD) / 1_000_000)
                }
            })
        countTransitions(cluster, in: registry)
    }

    private static func isUsable(_ provider: ProviderRouter.Overview) -> Bool {
        !provider.standing.isDisabled && provider.standing.breaker == .closed
            && keys(provider).contains { $0.labelValues.last != "disabled" && $0.value > 0 }
    }

    private static func isLimited(_ id: UInt64, at provider: ProviderRouter.Overview) -> Bool {
        provider.standing.keys[id]?.limitedUntil.map { $0 > .now } ?? false
    }

    /// As the API names them.
    private static let keyStates = ["ok", "limited", "disabled"]

    /// A server that asks for no key counts as one with a key.
    private static func keys(_ provider: ProviderRouter.Overview) -> [MetricSample] {
        let fingerprints = provider.configuration.keys.isEmpty ? [0] : provider.configuration.keys.map(\.fingerprint)
        let states = fingerprints.map { fingerprint -> String in
            if provider.standing.keys[fingerprint]?.isDisabled == true { return "disabled" }
            let limits = provider.configuration.limitIDs(ofKey: fingerprint)
            return limits.contains { isLimited($0, at: provider) } ? "limited" : "ok"
        }
        return keyStates.map { state in
            MetricSample([provider.configuration.id.text, state], Double(states.count { $0 == state }))
        }
    }

    /// Every node applies every change: the leader counts it, so that the cluster's sum is right.
    private static func countTransitions(_ cluster: Cluster, in registry: MetricsRegistry) {
        let transitions = registry.counters(
            "amas_breaker_transitions_total", help: "Circuit breaker state transitions, counted by the leader.",
            labels: ["provider", .known("to", BreakerState.allCases.map(\.name))])
        _ = cluster.observe { [weak cluster] batch in
            for event in batch.applied.lazy.filter({ !$0.isDuplicate }).flatMap(\.events)
            where event.kind == .breakerChanged {
                let change = event.record.provider
                guard change.stateCode != change.previousStateCode, cluster?.leads == true,
                    let state = BreakerState(rawValue: UInt8(truncatingIfNeeded: change.stateCode.rawValue))
                else { continue }
                transitions.with(change.providerID, state.name).increment()
            }
        }
    }
}

extension ProviderStanding.Breaker {
    fileprivate var level: Double {
        switch self {
        case .closed: 0
        case .halfOpen: 1
        case .open: 2
        }
    }
}
