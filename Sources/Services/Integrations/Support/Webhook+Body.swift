import Egress
import JSON
import TextEncoding

extension Webhook {
    static let notAnObject: String = "the body is not a JSON object"

    /// The body as a JSON object. Of a form: the JSON object in its field `payload`, or else its fields.
    var object: JSONValue? {
        if let value = JSONValue.read(body) {
            guard case .object = value else { return nil }
            return value
        }
        guard headers["Content-Type"]?.lowercased().hasPrefix("application/x-www-form-urlencoded") == true else {
            return nil
        }
        let fields = body.split(separator: UInt8(ascii: "&"), maxSplits: 200).compactMap { pair -> (String, [UInt8])? in
            guard let sign = pair.firstIndex(of: UInt8(ascii: "=")) else { return nil }
            return (String(decoding: Self.decoded(pair[..<sign]), as: UTF8.self), Self.decoded(pair[(sign + 1)...]))
        }
        if let payload = fields.first(where: { $0.0 == "payload" }) { return JSONValue.read(payload.1) }
        guard !fields.isEmpty else { return nil }
        return JSONValue(pairs: fields.map { ($0.0, .string(String(decoding: $0.1, as: UTF8.self))) })
    }

    private static func decoded(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var (bytes, rest) = ([UInt8](), text)
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), let high = rest.first?.hexadecimalValue,
                let low = rest.dropFirst().first?.hexadecimalValue
            {
                bytes.append(high << 4 | low)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte == UInt8(ascii: "+") ? 32 : byte)
            }
        }
        return bytes
    }
}

extension InboundEvent {
    /// An event whose data is shortened to the limit. An absent field is null.
    /// - Parameter type: parts that are absent or not plain names are left out.
    init(_ type: String?..., keys: [String], fields: [(String, JSONValue?)], marker: String? = nil) {
        let parts = type.compactMap(\.self).filter { $0.isWord(allowing: "._-") && $0.utf8.count <= 64 }
        self.init(
            type: parts.isEmpty ? "event" : parts.joined(separator: "."), keys: keys,
            data: JSONValue(pairs: fields.map { ($0.0, $0.1 ?? .null) }).fitted(toBytes: Self.maximumBytes),
            marker: marker.flatMap { $0.isHexadecimal(digits: 32) ? $0 : nil })
    }
}

extension Reception {
    /// Acknowledged without an event.
    static let ignored: Reception = .events([], reply: nil)
}
