import Synchronization
public import Tracing

/// One operation while it runs. Any thread may change it; what is said after its end, or of one that is not sampled, is ignored.
public final class NodeSpan: Tracing.Span {
    public let context: InstrumentationContext
    public let trace: TraceContext
    private let record: Mutex<SpanRecord?>
    private let buffer: SpanBuffer

    init(_ record: SpanRecord, context: InstrumentationContext, buffer: SpanBuffer) {
        trace = record.trace
        self.record = Mutex(record.trace.isSampled ? record : nil)
        self.context = context
        self.buffer = buffer
    }

    public var isRecording: Bool { record.withLock { $0 != nil } }

    public var operationName: String {
        get { record.withLock { $0?.name ?? "" } }
        set { record.withLock { $0?.name = newValue } }
    }

    public var attributes: SpanAttributes {
        get { record.withLock { $0?.attributes ?? [:] } }
        set { record.withLock { $0?.attributes = newValue } }
    }

    public func setStatus(_ status: SpanStatus) { record.withLock { $0?.status = status.code } }

    public func addEvent(_ event: SpanEvent) { append(event, to: \.events) }

    public func addLink(_ link: SpanLink) {
        if let trace = link.context.ids.trace { append((trace, link.attributes), to: \.links) }
    }

    /// Only its type: an error's words may quote a prompt or a row.
    public func recordError<Instant: TracerInstant>(
        _ error: any Error, attributes: SpanAttributes, at instant: @autoclosure () -> Instant
    ) {
        var attributes = attributes
        attributes["exception.type"] = "\(type(of: error))"
        addEvent(SpanEvent(name: "exception", at: instant(), attributes: attributes))
    }

    public func end<Instant: TracerInstant>(at instant: @autoclosure () -> Instant) {
        guard let record = record.withLock({ $0.take() }) else { return }
        buffer.add(record.finished(at: instant().nanosecondsSinceEpoch))
    }

    private func append<Item: Sendable>(_ item: Item, to list: any WritableKeyPath<SpanRecord, [Item]> & Sendable) {
        record.withLock { record in
            guard let count = record?[keyPath: list].count, count < TelemetryLimits.spanItems else { return }
            record?[keyPath: list].append(item)
        }
    }
}
