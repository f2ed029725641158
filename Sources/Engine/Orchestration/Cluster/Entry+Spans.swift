import ClusterState
import Raft
import Telemetry
import Tracing

extension Entry {
    /// Records the entry's way from the leader's log to this node, and begins the span of applying it. Nil unless it is a
    /// command of a sampled trace.
    func startApplySpan() -> (any Tracing.Span)? {
        guard kind == .command, let envelope = try? Envelope(decoding: data[...]),
            let trace = envelope.trace.context, trace.isSampled
        else { return nil }
        let position: SpanAttributes = [
            "amas.raft.index": .int64(Int64(clamping: index.rawValue)),
            "amas.raft.term": .int64(Int64(clamping: term.rawValue)),
        ]
        let appended = SpanTime(nanosecondsSinceEpoch: envelope.wallTimeMicroseconds &* 1000)
        trace.startSpan("raft.replicate", ofKind: .consumer, at: appended, position)?.end()
        return trace.startSpan("raft.apply", position)
    }
}

extension Envelope.Trace {
    init(_ trace: Telemetry.TraceContext) {
        self.init(
            traceIDHigh: trace.traceID.high, traceIDLow: trace.traceID.low, spanID: trace.spanID.rawValue,
            flags: trace.flags.rawValue)
    }

    fileprivate var context: Telemetry.TraceContext? {
        Telemetry.TraceContext(traceIDHigh: traceIDHigh, traceIDLow: traceIDLow, spanID: spanID, flags: flags)
    }
}

extension Command.OneOf_Body {
    /// That of the case, such as `stepCompleted`.
    var name: String { Swift.Mirror(reflecting: self).children.first?.label ?? "" }
}
