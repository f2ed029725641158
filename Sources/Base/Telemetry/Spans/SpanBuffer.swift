import JSON
import Synchronization
import Tracing

/// A node's finished spans: the last ones for whoever asks, and those that wait for the collector. Adding one never waits
/// for either, because the thread that applies the log does it too.
public final class SpanBuffer: Sendable {
    private struct State {
        /// A ring; `added % recentSpans` is the next place.
        var recent: [FinishedSpan] = []
        var added = 0
        var queue: [FinishedSpan] = []
    }

    let limits: TelemetryLimits
    private let state = Mutex(State())
    private let resource: SpanAttributes
    private let isExported: Bool
    private let exported: Counter
    private let dropped: CounterFamily

    /// - Parameter isExported: whether a ``SpanExporter`` takes the spans.
    public init(
        source: LogSource, isExported: Bool, limits: TelemetryLimits = TelemetryLimits(), registry: MetricsRegistry
    ) {
        self.limits = limits
        self.isExported = isExported
        resource = [
            "service.name": "amas", "service.version": .string(source.version),
            "service.instance.id": .string(source.instance), "amas.cluster.id": .string(source.clusterID),
        ]
        exported = registry.counter("amas_trace_spans_exported_total", help: "Spans accepted by the collector.")
        dropped = registry.counters(
            "amas_trace_spans_dropped_total", help: "Spans dropped before they reached the collector.",
            labels: [.known("reason", ["queue_full", "refused"])])
    }

    /// The recent spans of a trace, and those that link to it, as an OTLP/JSON `ExportTraceServiceRequest`.
    public func document(of trace: TraceID) -> [UInt8] {
        document(state.withLock { $0.recent }.filter { $0.traceID == trace || $0.linked.contains(trace) })
    }

    func add(_ span: FinishedSpan) {
        let isDropped = state.withLock { state in
            if state.added < limits.recentSpans {
                state.recent.append(span)
            } else {
                state.recent[state.added % limits.recentSpans] = span
            }
            state.added += 1
            guard state.queue.count < limits.spanQueue else { return true }
            if isExported { state.queue.append(span) }
            return false
        }
        if isDropped { dropped.with("queue_full").increment() }
    }

    /// The oldest spans that wait. They keep their place until `settle`.
    func nextBatch() -> [FinishedSpan] { state.withLock { Array($0.queue.prefix(limits.spanBatch)) } }

    func settle(_ batch: [FinishedSpan], rejected: Int) {
        state.withLock { $0.queue.removeFirst(batch.count) }
        exported.increment(by: batch.count - rejected)
        dropped.with("refused").increment(by: rejected)
    }

    func document(_ spans: [FinishedSpan]) -> [UInt8] {
        var json = JSONWriter()
        json.object { json in
            json.objects("resourceSpans", [resource]) { json, resource in
                json.field("resource", object: { $0.attributes(resource) })
                json.objects("scopeSpans", [spans]) { json, spans in
                    json.field("scope", object: { $0.field("name", "amas") })
                    json.name("spans")
                    json.array(of: spans) { $0.raw($1.json) }
                }
            }
        }
        return json.bytes
    }
}
