import Synchronization
public import Tracing

/// The back-end of swift-distributed-tracing. `amas` makes one and hands it to `InstrumentationSystem.bootstrap`.
///
/// A span is recorded if its parent is. New traces are sampled up to a number a second, so a quiet cluster traces every
/// request, and a busy one pays no more for it.
public final class NodeTracer: Tracer {
    /// Where spans go when they end.
    public let spans: SpanBuffer
    private let tracesPerSecond: Int
    private let sampled = Mutex<(second: UInt64, count: Int)>((0, 0))

    public init(spans: SpanBuffer, tracesPerSecond: Int) {
        self.spans = spans
        self.tracesPerSecond = tracesPerSecond
    }

    public func startSpan<Instant: TracerInstant>(
        _ operationName: String, context: @autoclosure () -> InstrumentationContext, ofKind kind: SpanKind,
        at instant: @autoclosure () -> Instant, function: String, file fileID: String, line: UInt
    ) -> NodeSpan {
        var (context, random) = (context(), SystemRandomNumberGenerator())
        let (parent, start) = (context.ids.trace, instant().nanosecondsSinceEpoch)
        let trace = parent?.child(using: &random) ?? .root(sampled: samples(at: start), using: &random)
        context.ids.trace = trace
        let record = SpanRecord(trace: trace, parent: parent?.spanID, name: operationName, kind: kind, start: start)
        return NodeSpan(record, context: context, buffer: spans)
    }

    /// The span of a request that this node serves; nil if it is not sampled.
    /// - Parameters:
    ///   - trace: the request's own ids, from ``TraceContext/continuing(traceparent:tracestate:sampled:using:)``.
    ///   - caller: its parent, whose decision about sampling is kept.
    ///   - isRoutine: such requests get at most half of the new traces, so that they cannot crowd out the others.
    public func startRequest(
        _ name: @autoclosure () -> String, trace: TraceContext, caller: TraceContext?, since elapsed: Duration,
        isRoutine: Bool = false
    ) -> NodeSpan? {
        let now = DefaultTracerClock.now.nanosecondsSinceEpoch
        guard caller?.isSampled ?? samples(at: now, isRoutine: isRoutine) else { return nil }
        let start = SpanTime.ago(elapsed).nanosecondsSinceEpoch
        let trace = trace.sampled(true)
        let record = SpanRecord(trace: trace, parent: caller?.spanID, name: name(), kind: .server, start: start)
        return NodeSpan(record, context: trace.instrumentationContext, buffer: spans)
    }

    private func samples(at nanoseconds: UInt64, isRoutine: Bool = false) -> Bool {
        let limit = isRoutine ? tracesPerSecond / 2 : tracesPerSecond
        let second = nanoseconds / 1_000_000_000
        return sampled.withLock { sampled in
            if sampled.second != second { sampled = (second, 0) }
            guard sampled.count < limit else { return false }
            sampled.count += 1
            return true
        }
    }

    public func inject<Carrier, Inject: Injector>(
        _ context: InstrumentationContext, into carrier: inout Carrier, using injector: Inject
    ) where Inject.Carrier == Carrier {
        for (name, value) in context.ids.trace?.headers ?? [] { injector.inject(value, forKey: name, into: &carrier) }
    }

    public func extract<Carrier, Extract: Extractor>(
        _ carrier: Carrier, into context: inout InstrumentationContext, using extractor: Extract
    ) where Extract.Carrier == Carrier {
        guard let parent = extractor.extract(key: "traceparent", from: carrier) else { return }
        let state = extractor.extract(key: "tracestate", from: carrier)
        context.ids.trace = TraceContext(traceparent: parent, tracestate: state.map { [$0] } ?? [])
    }

    /// Deprecated by the facade because it would block; ``SpanExporter/flush()`` does it.
    public func forceFlush() {}
}
