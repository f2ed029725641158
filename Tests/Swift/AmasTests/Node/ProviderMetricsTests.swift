import Foundation
import Providers
import Telemetry
import Testing

@testable import Node

@Suite("Figures of AI providers")
struct ProviderMetricsTests {
    @Test("a call is counted by the name of its outcome, and a provider that was passed over by the reason")
    func outcomes() {
        let registry = MetricsRegistry()
        let metrics = RouterMetrics(registry: registry)
        let outcomes: [ProviderAttempt.Outcome] = [
            .completed, .failed(.retryable(.serverError(status: 500), "x")), .overtaken, .skipped(.noKey),
        ]
        for outcome in outcomes {
            metrics.observe(
                .attempt(
                    ProviderAttempt(provider: ProviderID("p"), model: "m", outcome: outcome, elapsed: .seconds(1))))
        }
        for event in [RouterEvent.hedge, .cacheLookup(isHit: true), .cacheLookup(isHit: false)] {
            metrics.observe(event)
        }
        let text = registry.exposition(.prometheusText)
        for line in [
            "amas_ai_provider_calls_total{provider=\"p\",outcome=\"completed\"} 1",
            "amas_ai_provider_calls_total{provider=\"p\",outcome=\"server_error\"} 1",
            "amas_ai_provider_calls_total{provider=\"p\",outcome=\"overtaken\"} 1",
            "gen_ai_client_operation_duration_seconds_count{gen_ai_provider_name=\"p\",gen_ai_request_model=\"m\",error_type=\"\"} 1",
            "gen_ai_client_operation_duration_seconds_count{gen_ai_provider_name=\"p\",gen_ai_request_model=\"m\",error_type=\"server_error\"} 1",
            "amas_ai_provider_skips_total{provider=\"p\",reason=\"no_key\"} 1", "amas_ai_provider_hedges_total 1",
            "amas_cache_hits_total 1", "amas_cache_misses_total 1",
        ] { #expect(text.contains(line + "\n"), "\(line)") }
    }

    @Test("a node shows its providers' keys, and warns of a model that its vendor takes away")
    func deprecated() async throws {
        let nodes = try await TestNodes(
            1,
            settings: """
                providers:
                  - {id: local, tier: 1, dialect: ollama, base_url: "http://127.0.0.1:1", model: m, deprecated_after: "2020-01-01"}
                """)
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let text = try await nodes.get(1, "/metrics").body
        #expect(text.contains("amas_ai_provider_calls_total{provider=\"local\",outcome=\"server_error\"} 0\n"))
        #expect(text.contains("amas_ai_provider_keys{provider=\"local\",state=\"ok\"} 1\n"))
        #expect(text.contains("amas_ai_provider_keys{provider=\"local\",state=\"disabled\"} 0\n"))
        #expect(text.contains("amas_ai_provider_deprecation_timestamp_seconds{provider=\"local\"} 1577836800\n"))
        #expect(await TestNodes.eventually { process.error.contains("a provider's model is deprecated") })
    }
}
