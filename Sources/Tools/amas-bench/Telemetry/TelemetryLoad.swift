import ArgumentParser
import Telemetry
import Tracing

/// What it costs a node to say what it does, on one core.
struct TelemetryLoad: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "telemetry", abstract: "Measures the CPU cost of metrics and spans.")
    @Option(help: "Seconds per measurement.") var seconds: Int = 1
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3

    func run() throws {
        let registry = MetricsRegistry()
        let counter = registry.counter("amas_things_total", help: "Things.")
        let requests = registry.histograms(
            "amas_request_duration_seconds", help: "Requests.", unit: .seconds, labels: ["method", "route", "status"],
            buckets: .http)
        for route in 0..<200 { requests.with("GET", "/api/v1/route/\(route)", "200").observe(0.01) }
        try measure("counter") { counter.increment() }
        try measure("labelled_histogram") { requests.with("GET", "/api/v1/route/100", "200").observe(0.01) }
        try measure("scrape_of_200_histograms", batch: 1) { _ = registry.exposition(.openMetrics) }

        let source = LogSource(instance: "bench", version: "0", clusterID: "bench", node: 1)
        let spans = SpanBuffer(source: source, isExported: false, registry: registry)
        InstrumentationSystem.bootstrap(NodeTracer(spans: spans, tracesPerSecond: 0))
        var random = SystemRandomNumberGenerator()
        for isSampled in [true, false] {
            let trace = TraceContext.root(sampled: isSampled, using: &random)
            try measure(isSampled ? "span" : "unsampled_span") {
                trace.startSpan("raft.apply", ["amas.raft.index": 1, "amas.raft.term": 1])?.end()
            }
        }
    }

    /// - Parameter batch: operations between two looks at the clock.
    private func measure(_ name: String, batch: Int = 10_000, _ operation: () -> Void) throws {
        let nanoseconds = (0..<rounds).map { _ in
            let start = Report.processorSeconds
            var (count, used) = (0, 0.0)
            while used < Double(seconds) {
                for _ in 0..<batch { operation() }
                (count, used) = (count + batch, Report.processorSeconds - start)
            }
            return used * 1e9 / Double(count)
        }
        try Figure("telemetry_\(name)_1", nanoseconds.median { $0 }, "ns").print()
    }
}
