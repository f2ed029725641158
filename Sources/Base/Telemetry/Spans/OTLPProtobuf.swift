import JSON
import TextEncoding

/// Converts the OTLP/JSON that this module writes to the binary encoding. Field numbers are those of
/// `opentelemetry/proto/trace/v1/trace.proto` and `common.proto`.
enum OTLPProtobuf {
    private enum Message {
        case request, resourceSpans, resource, scopeSpans, scope, span, event, link, status, keyValue, anyValue, array
    }

    private enum Kind {
        case text, hexadecimal, varint, fixed64, double
        case message(Message)
    }

    private typealias Field = (name: String, number: UInt64, kind: Kind)

    private static func fields(of message: Message) -> [Field] {
        func attributes(_ number: UInt64) -> Field { ("attributes", number, .message(.keyValue)) }
        let ids: [Field] = [("traceId", 1, .hexadecimal), ("spanId", 2, .hexadecimal), ("traceState", 3, .text)]
        switch message {
        case .request: return [("resourceSpans", 1, .message(.resourceSpans))]
        case .resourceSpans: return [("resource", 1, .message(.resource)), ("scopeSpans", 2, .message(.scopeSpans))]
        case .resource: return [attributes(1)]
        case .scopeSpans: return [("scope", 1, .message(.scope)), ("spans", 2, .message(.span))]
        case .scope: return [("name", 1, .text)]
        case .span:
            let rest: [Field] = [
                ("parentSpanId", 4, .hexadecimal), ("name", 5, .text), ("kind", 6, .varint),
                ("startTimeUnixNano", 7, .fixed64), ("endTimeUnixNano", 8, .fixed64), attributes(9),
                ("events", 11, .message(.event)), ("links", 13, .message(.link)), ("status", 15, .message(.status)),
            ]
            return ids + rest
        case .event: return [("timeUnixNano", 1, .fixed64), ("name", 2, .text), attributes(3)]
        case .link: return ids + [attributes(4)]
        case .status: return [("code", 3, .varint)]
        case .keyValue: return [("key", 1, .text), ("value", 2, .message(.anyValue))]
        case .anyValue:
            return [
                ("stringValue", 1, .text), ("boolValue", 2, .varint), ("intValue", 3, .varint),
                ("doubleValue", 4, .double), ("arrayValue", 5, .message(.array)),
            ]
        case .array: return [("values", 1, .message(.anyValue))]
        }
    }

    /// An `ExportTraceServiceRequest`.
    static func request(from json: JSONValue) -> [UInt8] { encode(json, as: .request) }

    /// `partial_success.rejected_spans` of an `ExportTraceServiceResponse`. Both are field 1, which encoders write first.
    static func rejectedSpans(in body: [UInt8]) -> Int {
        var rest = body[...]
        guard rest.popFirst() == 0x0A, readVarint(&rest) != nil, rest.popFirst() == 0x08 else { return 0 }
        return Int(clamping: readVarint(&rest) ?? 0)
    }

    private static func encode(_ json: JSONValue, as message: Message) -> [UInt8] {
        var bytes: [UInt8] = []
        for field in fields(of: message) {
            guard let member = json[field.name] else { continue }
            for value in member.arrayValue ?? [member] {
                let (wireType, content) = encode(value, as: field.kind)
                bytes += varint(field.number << 3 | wireType)
                if wireType == 2 { bytes += varint(UInt64(content.count)) }
                bytes += content
            }
        }
        return bytes
    }

    private static func encode(_ value: JSONValue, as kind: Kind) -> (wireType: UInt64, content: [UInt8]) {
        let text = value.stringValue ?? ""
        switch kind {
        case .text: return (2, Array(text.utf8))
        case .hexadecimal: return (2, Hexadecimal.bytes(text) ?? [])
        case .message(let message): return (2, encode(value, as: message))
        case .fixed64: return (1, littleEndian(UInt64(text) ?? 0))
        case .double: return (1, littleEndian((value.numberValue ?? .nan).bitPattern))
        case .varint:
            let number: Int64 = value.integerValue ?? Int64(text) ?? (value.boolValue == true ? 1 : 0)
            return (0, varint(UInt64(bitPattern: number)))
        }
    }

    private static func littleEndian(_ number: UInt64) -> [UInt8] {
        (0..<8).map { (place: Int) in UInt8(truncatingIfNeeded: number >> UInt64(8 * place)) }
    }

    private static func varint(_ number: UInt64) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7F) | 0x80] + varint(number >> 7)
    }

    private static func readVarint(_ bytes: inout ArraySlice<UInt8>) -> UInt64? {
        var (number, shift): (UInt64, UInt64) = (0, 0)
        while shift < 64, let byte = bytes.popFirst() {
            number |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return number }
            shift += 7
        }
        return nil
    }
}
