import JSON
import Synchronization
@testable import Telemetry
import Testing
import TextEncoding
import Tracing

/// That the official protocol files read what is exported, `observability/check` shows.
@Suite("Spans")
struct SpanTests {
    private let registry = MetricsRegistry()
    private let tracer: NodeTracer

    init() {
        var limits = TelemetryLimits()
        (limits.recentSpans, limits.spanQueue, limits.spanBatch) = (4, 5, 2)
        let spans = SpanBuffer(source: .test("n1"), isExported: true, limits: limits, registry: registry)
        tracer = NodeTracer(spans: spans, tracesPerSecond: 10)
    }

    private func text(of trace: TraceContext) -> String {
        String(decoding: tracer.spans.document(of: trace.traceID), as: UTF8.self)
    }

    private func counts(_ line: String) -> Bool { registry.exposition(.prometheusText).contains(line + "\n") }

    @Test("a span of the facade is the parent of those within it, and is named by their log lines")
    func nesting() {
        withTracer(tracer) {
            LogContext.with(taskID: "t") {
                tracer.withSpan("outer") { outer in
                    #expect(LogContext.current == LogContext(trace: outer.trace, taskID: "t"))
                    TraceContext.current?.startSpan("inner")?.end(errorType: "timeout")
                    #expect(text(of: outer.trace).contains(#""parentSpanId":"\#(outer.trace.spanID)","name":"inner""#))
                    #expect(text(of: outer.trace).contains(#""status":{"code":2}"#))
                }
            }
        }
    }

    @Test("new traces are sampled up to the limit in each second")
    func sampling() {
        for second: UInt64 in [1, 2] {
            let spans = (0...10).map { _ in
                tracer.startSpan("s", at: SpanTime(nanosecondsSinceEpoch: second * 1_000_000_000))
            }
            #expect(spans.map(\.isRecording) == Array(repeating: true, count: 10) + [false])
        }
    }

    @Test("routine requests leave new traces for the others")
    func routineRequests() {
        var random = SystemRandomNumberGenerator()
        let trace = TraceContext.root(sampled: false, using: &random)
        let tracer = NodeTracer(spans: tracer.spans, tracesPerSecond: 1)
        for _ in 0..<5 { _ = tracer.startRequest("POST /", trace: trace, caller: nil, since: .zero, isRoutine: true) }
        #expect(tracer.startRequest("POST /", trace: trace, caller: nil, since: .zero) != nil)
    }

    @Test("a caller's decision is kept, whatever the limit", arguments: [true, false])
    func caller(isSampled: Bool) {
        var random = SystemRandomNumberGenerator()
        let caller = TraceContext.root(sampled: isSampled, using: &random)
        let tracer = NodeTracer(spans: tracer.spans, tracesPerSecond: isSampled ? 0 : 10)
        let span = tracer.startRequest("GET /", trace: caller.child(using: &random), caller: caller, since: .zero)
        #expect((span != nil) == isSampled)
    }

    @Test("the newest spans are kept, and found by the traces that they link to")
    func recent() {
        let spans = (0..<5).map { tracer.startSpan("span\($0)") }
        spans[4].addLink(to: spans[1].trace)
        for span in spans { span.end() }
        #expect(!text(of: spans[0].trace).contains("span0"))
        #expect(text(of: spans[1].trace).contains("span1") && text(of: spans[1].trace).contains("span4"))
    }

    @Test("a span has no more links and no longer texts than the limits, and no words of an error")
    func bounded() {
        struct Leak: Error { var prompt = "confidential" }
        let span = tracer.startSpan(String(repeating: "z", count: TelemetryLimits.spanTextBytes + 1))
        for _ in 0...TelemetryLimits.spanItems { span.addLink(to: span.trace) }
        span.recordError(Leak())
        span.end()
        let text = text(of: span.trace)
        #expect(text.count { $0 == "z" } == TelemetryLimits.spanTextBytes)
        #expect(text.ranges(of: "spanId").count == 1 + TelemetryLimits.spanItems)
        #expect(text.contains("Leak") && !text.contains("confidential"))
    }

    @Test("while the collector is away spans wait up to the limit, then go out in batches", arguments: [nil, 429, 503])
    func outage(status: Int?) async {
        for _ in 0..<7 { tracer.startSpan("s").end() }
        await SpanExporter(tracer.spans) { _ in status.map { .init(status: $0) } }.flush()
        let batches = Mutex<[Int]>([])
        await SpanExporter(tracer.spans) { body in
            batches.withLock { $0.append(String(decoding: body, as: UTF8.self).ranges(of: "spanId").count) }
            return .init(status: 200)
        }.flush()
        #expect(batches.withLock { $0 } == [2, 2, 1])
        #expect(counts(#"{reason="queue_full"} 2"#) && counts("amas_trace_spans_exported_total 5"))
    }

    @Test("what the collector refuses is not sent again")
    func refusal() async {
        tracer.startSpan("s").end()
        await SpanExporter(tracer.spans) { _ in .init(status: 400) }.flush()
        #expect(tracer.spans.nextBatch().isEmpty && counts(#"{reason="refused"} 1"#))
    }

    @Test("nothing is sent before Retry-After has passed")
    func retryAfter() async {
        tracer.startSpan("s").end()
        let posts = Mutex(0)
        let exporter = SpanExporter(tracer.spans) { _ in
            posts.withLock { $0 += 1 }
            return .init(status: 429, retryAfter: .seconds(300))
        }
        for _ in 0..<3 { await exporter.flush() }
        #expect(posts.withLock { $0 } == 1 && tracer.spans.nextBatch().count == 1)
    }

    @Test("the spans that a partial success rejects count as dropped", arguments: SpanExporter.Encoding.allCases)
    func partialSuccess(encoding: SpanExporter.Encoding) async {
        for _ in 0..<2 { tracer.startSpan("s").end() }
        let body = encoding == .json ? Array(#"{"partialSuccess":{"rejectedSpans":"1"}}"#.utf8) : [0x0A, 2, 0x08, 1]
        await SpanExporter(tracer.spans, encoding: encoding) { _ in .init(status: 200, body: body) }.flush()
        #expect(counts(#"{reason="refused"} 1"#) && counts("amas_trace_spans_exported_total 1"))
    }

    @Test("the binary encoding equals that of the official Python package")
    func protobuf() throws {
        let json = #"""
            {"resourceSpans": [{"resource": {"attributes": [{"key": "s", "value": {"stringValue": "é"}}]},
            "scopeSpans": [{"scope": {"name": "amas"}, "spans": [{"traceId": "0af7651916cd43dd8448eb211c80319c",
            "spanId": "b7ad6b7169203331", "traceState": "a=b", "parentSpanId": "00f067aa0ba902b7", "name": "n",
            "kind": 2, "startTimeUnixNano": "1700000000000000001", "endTimeUnixNano": "1700000000000000002",
            "attributes": [{"key": "s", "value": {"stringValue": "é"}}, {"key": "b", "value": {"boolValue": false}},
            {"key": "i", "value": {"intValue": "-2"}}, {"key": "d", "value": {"doubleValue": 0.5}}, {"key": "a",
            "value": {"arrayValue": {"values": [{"intValue": "300"}, {"boolValue": true}]}}}], "status": {"code":
            2}, "events": [{"name": "e", "timeUnixNano": "3", "attributes": [{"key": "s", "value": {"stringValue":
            "é"}}]}], "links": [{"traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "b7ad6b7169203331",
            "attributes": [{"key": "s", "value": {"stringValue": "é"}}]}]}]}]}]}
            """#
        let expected = """
            0aeb010a0b0a090a017312040a02c3a912db010a060a04616d617312d0010a100af7651916cd43dd8448eb211c80319c1208b7ad
            6b71692033311a03613d62220800f067aa0ba902b72a016e30023901002a36fe9c97174102002a36fe9c97174a090a017312040a
            02c3a94a070a0162120210004a100a0169120b18feffffffffffffffff014a0e0a0164120921000000000000e03f4a100a016112
            0b2a090a0318ac020a0210015a170903000000000000001201651a090a017312040a02c3a96a270a100af7651916cd43dd8448eb
            211c80319c1208b7ad6b716920333122090a017312040a02c3a97a021802
            """
        let request = OTLPProtobuf.request(from: try #require(JSONValue.read(Array(json.utf8))))
        #expect(Hexadecimal.text(request) == expected.filter { !$0.isNewline })
    }

    @Test("a sampled trace is its bucket's exemplar, in OpenMetrics only")
    func exemplars() {
        let histogram = registry.histogram("amas_wait_seconds", help: "Waits.", unit: .seconds, buckets: [1, 5])
        let trace = tracer.startSpan("s").trace
        histogram.observe(.seconds(2), in: trace)
        histogram.observe(.seconds(1), in: trace.sampled(false))
        let text = registry.exposition(.openMetrics)
        #expect(text.contains(#"{le="5.0"} 2 # {trace_id="\#(trace.traceID)",span_id="\#(trace.spanID)"} 2.0 "#))
        #expect(text.contains("{le=\"1.0\"} 1\n") && counts(#"{le="5.0"} 2"#))
    }
}
