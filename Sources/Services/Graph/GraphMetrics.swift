public import Telemetry

public final class GraphMetrics: Sendable {
    enum Fallback: String, CaseIterable {
        case behind, rebuilding, unavailable, busy
    }

    let projectedTasks: Counter
    let rebuilds: Counter
    let errors: Counter
    private let queries: CounterFamily
    private let fallbacks: CounterFamily
    private let states: GaugeFamily
    private let lag: Gauge

    public init(registry: MetricsRegistry) {
        projectedTasks = registry.counter("amas_graph_projected_tasks_total", help: "Task changes written to Neo4j.")
        rebuilds = registry.counter("amas_graph_rebuilds_total", help: "Rebuilds of the graph that this node started.")
        errors = registry.counter("amas_graph_errors_total", help: "Failed checks, writes and queries of the graph.")
        queries = registry.counters(
            "amas_graph_queries_total", help: "Graph queries, by the database that responded.",
            labels: [.known("source", GraphSource.allCases.map(\.rawValue))])
        fallbacks = registry.counters(
            "amas_graph_fallbacks_total", help: "Graph queries that used PostgreSQL although Neo4j is configured.",
            labels: [.known("reason", Fallback.allCases.map(\.rawValue))])
        states = registry.gauges(
            "amas_graph_state", help: "1 for the current state of the graph in Neo4j, 0 for the others.",
            labels: [.known("state", GraphStatus.State.allCases.map(\.rawValue))])
        lag = registry.gauge(
            "amas_graph_lag_seconds", help: "Age of the oldest change seen in PostgreSQL and not yet in Neo4j.",
            unit: .seconds)
        for source in GraphSource.allCases { _ = queries.with(source.rawValue) }
        for reason in Fallback.allCases { _ = fallbacks.with(reason.rawValue) }
        record(.disabled)
    }

    func record(_ status: GraphStatus) {
        for state in GraphStatus.State.allCases { states.with(state.rawValue).set(state == status.state ? 1 : 0) }
        lag.set(status.lagSeconds)
    }

    func recordQuery(_ source: GraphSource) { queries.with(source.rawValue).increment() }
    func recordFallback(_ reason: Fallback) { fallbacks.with(reason.rawValue).increment() }
}
