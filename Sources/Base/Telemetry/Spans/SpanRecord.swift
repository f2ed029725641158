import JSON
import TextEncoding
import Tracing

/// What is known of a span, and its form in OTLP/JSON: ids in hexadecimal, 64-bit numbers as strings, enumerations as numbers
/// (OpenTelemetry Protocol specification, "JSON Protobuf Encoding").
struct SpanRecord: Sendable {
    var trace: TraceContext
    var parent: SpanID?
    var name: String
    var kind: SpanKind
    /// Nanoseconds since 1970.
    var start: UInt64
    var attributes: SpanAttributes = [:]
    var status: SpanStatus.Code?
    var events: [SpanEvent] = []
    var links: [(trace: TraceContext, attributes: SpanAttributes)] = []

    func finished(at end: UInt64) -> FinishedSpan {
        var json = JSONWriter()
        json.object { json in
            json.ids(of: trace)
            if let parent { json.field("parentSpanId", parent.description) }
            json.field("name", name.cut(toBytes: TelemetryLimits.spanTextBytes))
            json.field("kind", kindNumber)
            // Wall clocks step, and a span may begin by the clock of another node.
            json.field("startTimeUnixNano", String(min(start, end)))
            json.field("endTimeUnixNano", String(end))
            json.attributes(attributes)
            if let status { json.field("status", object: { $0.field("code", status == .error ? 2 : 1) }) }
            json.objects("events", events) { json, event in
                json.field("name", event.name.cut(toBytes: TelemetryLimits.spanTextBytes))
                json.field("timeUnixNano", String(event.nanosecondsSinceEpoch))
                json.attributes(event.attributes)
            }
            json.objects("links", links) { json, link in
                json.ids(of: link.trace)
                json.attributes(link.attributes)
            }
        }
        return FinishedSpan(traceID: trace.traceID, linked: links.map(\.trace.traceID), json: json.bytes)
    }

    private var kindNumber: Int {
        switch kind {
        case .internal: 1
        case .server: 2
        case .client: 3
        case .producer: 4
        case .consumer: 5
        }
    }
}

/// A span that has ended, written once for all who read it.
struct FinishedSpan: Sendable {
    let traceID: TraceID
    let linked: [TraceID]
    let json: [UInt8]
}

extension JSONWriter {
    /// A repeated field of messages; left out where there are none.
    mutating func objects<Item>(_ field: StaticString, _ items: [Item], _ write: (inout JSONWriter, Item) -> Void) {
        guard !items.isEmpty else { return }
        name(field)
        array(of: items) { json, item in json.object { write(&$0, item) } }
    }

    mutating func attributes(_ attributes: SpanAttributes) {
        var pairs: [(key: String, value: SpanAttribute)] = []
        // swift-format-ignore: ReplaceForEachWithForLoop
        attributes.forEach { pairs.append(($0, $1)) }
        objects("attributes", Array(pairs.sorted { $0.key < $1.key }.prefix(TelemetryLimits.spanItems))) { json, pair in
            json.field("key", pair.key)
            json.field("value", object: { $0.anyValue(pair.value) })
        }
    }

    fileprivate mutating func ids(of trace: TraceContext) {
        field("traceId", trace.traceID.description)
        field("spanId", trace.spanID.description)
        if let state = trace.tracestate { field("traceState", state) }
    }

    private mutating func anyValue(_ value: SpanAttribute) {
        switch value {
        case .string(let text): field("stringValue", text.cut(toBytes: TelemetryLimits.spanTextBytes))
        case .stringConvertible(let value): anyValue(.string(value.description))
        case .bool(let flag): field("boolValue", flag)
        case .int32(let number): field("intValue", String(number))
        case .int64(let number): field("intValue", String(number))
        case .double(let value): field("doubleValue", raw: JSONWriter.document { $0.number(value) })
        case .stringArray(let items): arrayValue(items.map { .string($0) })
        case .stringConvertibleArray(let items): arrayValue(items.map { .string($0.description) })
        case .boolArray(let items): arrayValue(items.map { .bool($0) })
        case .int32Array(let items): arrayValue(items.map { .int32($0) })
        case .int64Array(let items): arrayValue(items.map { .int64($0) })
        case .doubleArray(let items): arrayValue(items.map { .double($0) })
        default: break
        }
    }

    private mutating func arrayValue(_ items: [SpanAttribute]) {
        let kept = Array(items.prefix(TelemetryLimits.spanItems))
        field("arrayValue", object: { $0.objects("values", kept) { $0.anyValue($1) } })
    }
}
