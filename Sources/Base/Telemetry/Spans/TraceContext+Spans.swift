public import Tracing

/// When a span begins or ends, by the wall clock.
public typealias SpanTime = DefaultTracerClock.Timestamp

// How rooms record spans. They are optional, so that work which is not sampled builds neither names nor attributes.
extension TraceContext {
    /// That of the running task; nil outside of any trace.
    public static var current: TraceContext? { LogContext.current.trace }

    /// Begins a child of this span; nil if the trace is not sampled.
    public func startSpan(
        _ name: @autoclosure () -> String, ofKind kind: SpanKind = .internal, at start: SpanTime? = nil,
        _ attributes: @autoclosure () -> SpanAttributes = [:]
    ) -> (any Tracing.Span)? {
        guard isSampled else { return nil }
        let span = InstrumentationSystem.tracer.startSpan(
            name(), context: instrumentationContext, ofKind: kind, at: start ?? DefaultTracerClock.now)
        span.attributes = attributes()
        return span
    }

    /// Begins the span that this context names, for work whose children have used its ID before it is recorded.
    public func startOwnSpan(_ name: String, under parent: SpanID, at start: SpanTime) -> (any Tracing.Span)? {
        guard isSampled, let tracer = InstrumentationSystem.tracer as? NodeTracer else { return nil }
        let record = SpanRecord(
            trace: self, parent: parent, name: name, kind: .internal, start: start.nanosecondsSinceEpoch)
        return NodeSpan(record, context: instrumentationContext, buffer: tracer.spans)
    }

    var instrumentationContext: InstrumentationContext {
        var context = InstrumentationContext.topLevel
        context.ids.trace = self
        return context
    }
}

extension Tracing.Span {
    /// What its children begin from: give it to `LogContext.with(trace:)`.
    public var traceContext: TraceContext? { context.ids.trace }

    /// Names a cause of the span beside its parent.
    public func addLink(to trace: TraceContext) {
        addLink(SpanLink(context: trace.instrumentationContext, attributes: [:]))
    }

    /// - Parameter errorType: one of a few fixed words, never a message; nil if all went well.
    public func end(errorType: String?, at time: SpanTime? = nil) {
        if let errorType {
            attributes["error.type"] = errorType
            setStatus(SpanStatus(code: .error))
        }
        end(at: time ?? DefaultTracerClock.now)
    }
}

extension SpanTime {
    /// For spans that are recorded once they are over.
    public static func ago(_ elapsed: Duration) -> SpanTime {
        let now = DefaultTracerClock.now.nanosecondsSinceEpoch
        return SpanTime(nanosecondsSinceEpoch: now - min(now, UInt64(clamping: elapsed.attoseconds / 1_000_000_000)))
    }
}
