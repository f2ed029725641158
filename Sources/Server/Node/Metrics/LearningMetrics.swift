import Learning
import Orchestration
import Telemetry

/// The accuracy of this node's models, and their forecast.
enum LearningMetrics {
    static func register(_ learner: Learner, _ cluster: Cluster, in registry: MetricsRegistry) {
        registry.gauges(
            "amas_model_health", help: "1 for the current health of the learned models, 0 for the others.",
            labels: [.known("health", LearnedModels.Health.allCases.map(\.rawValue))],
            sampledBy: {
                LearnedModels.Health.allCases.map { MetricSample([$0.rawValue], $0 == learner.current.health ? 1 : 0) }
            })
        registry.gauge(
            "amas_model_examples", help: "Number of the last example that this node has learned.",
            sampledBy: { Double(learner.current.through) })
        registry.gauges(
            "amas_model_error",
            help: "Recent prediction error of each model and of its baseline; absent without examples.",
            labels: [.known("model", Models().scores.map(\.name)), .known("predictor", ["learned", "baseline"])],
            sampledBy: {
                learner.current.models.scores.flatMap { score in
                    [("learned", score.accuracy.error), ("baseline", score.accuracy.baseline)]
                        .compactMap { name, error in error.map { MetricSample([score.name, name], $0) } }
                }
            })
        registry.gauge(
            "amas_model_duration_coverage_ratio",
            help: "Share of recent step durations at or below their predicted p90.", unit: .ratio,
            sampledBy: { learner.current.models.durationCoverage })
        registry.gauge(
            "amas_model_drifts", help: "Drifts in agents' results that the current models have detected.",
            sampledBy: { Double(learner.current.models.drifts) })
        registry.gauge(
            "amas_recommended_nodes", help: "Nodes with slots that the forecast for the next 15 minutes needs.",
            sampledBy: {
                let now = UInt64(clamping: cluster.wallTime.microsecondsSince1970 / 1_000_000)
                let forecast = ResourceForecast(
                    learner.current, cluster.state, now: now, horizonMinutes: ResourceForecast.defaultMinutes)
                return Double(forecast.recommendedNodes)
            })
    }
}
