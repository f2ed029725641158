import NIOCore

/// Reads JSON text: a tenth of what Foundation takes, so that a benchmark measures the router and not its peer.
struct JSONReader {
    private let bytes: UnsafeRawBufferPointer
    private var next = 0
    private var depth = 0

    /// Nil if it is no JSON, or nested more deeply than ``Limits/jsonDepth``.
    static func read(_ buffer: ByteBuffer) -> JSON? {
        buffer.withUnsafeReadableBytes { bytes in
            var reader = JSONReader(bytes: bytes)
            guard let value = reader.value(), reader.peek() == nil else { return nil }
            return value
        }
    }

    private init(bytes: UnsafeRawBufferPointer) {
        self.bytes = bytes
    }

    /// The next byte that is no white space.
    private mutating func peek() -> UInt8? {
        while next < bytes.count {
            switch bytes[next] {
            case UInt8(ascii: " "), UInt8(ascii: "\n"), UInt8(ascii: "\r"), UInt8(ascii: "\t"): next += 1
            case let byte: return byte
            }
        }
        return nil
    }

    private mutating func take(_ byte: Unicode.Scalar) -> Bool {
        guard peek() == UInt8(ascii: byte) else { return false }
        next += 1
        return true
    }

    private mutating func value() -> JSON? {
        switch peek() {
        case UInt8(ascii: "\""): return text().map(JSON.string)
        case UInt8(ascii: "{"), UInt8(ascii: "["):
            guard depth < Limits.jsonDepth else { return nil }
            depth += 1
            defer { depth -= 1 }
            return bytes[next] == UInt8(ascii: "{") ? object() : array()
        case UInt8(ascii: "t"): return word("true", .bool(true))
        case UInt8(ascii: "f"): return word("false", .bool(false))
        case UInt8(ascii: "n"): return word("null", .null)
        case nil: return nil
        default: return number()
        }
    }

    private mutating func object() -> JSON? {
        next += 1
        var members: [(name: String, value: JSON)] = []
        guard !take("}") else { return .object(members) }
        repeat {
            guard peek() == UInt8(ascii: "\""), let name = text(), take(":"), let value = value() else { return nil }
            members.append((name, value))
        } while take(",")
        return take("}") ? .object(members) : nil
    }

    private mutating func array() -> JSON? {
        next += 1
        var values: [JSON] = []
        guard !take("]") else { return .array(values) }
        repeat {
            guard let value = value() else { return nil }
            values.append(value)
        } while take(",")
        return take("]") ? .array(values) : nil
    }

    private mutating func word(_ word: StaticString, _ value: JSON) -> JSON? {
        let end = next + word.utf8CodeUnitCount
        guard end <= bytes.count, word.withUTF8Buffer({ bytes[next..<end].elementsEqual($0) }) else { return nil }
        next = end
        return value
    }

    private mutating func number() -> JSON? {
        let start = next
        while next < bytes.count, UInt8(ascii: "+")...UInt8(ascii: "9") ~= bytes[next] || bytes[next] | 0x20 == 0x65 {
            guard bytes[next] != UInt8(ascii: ","), bytes[next] != UInt8(ascii: "/") else { break }
            next += 1
        }
        guard next > start, bytes[start] != UInt8(ascii: "+") else { return nil }
        let digits = String(decoding: bytes[start..<next], as: UTF8.self)
        return Int(digits).map(JSON.integer) ?? Double(digits).map(JSON.number)
    }
}

// MARK: strings

extension JSONReader {
    private mutating func text() -> String? {
        next += 1
        let start = next
        while next < bytes.count, bytes[next] != UInt8(ascii: "\""), bytes[next] != UInt8(ascii: "\\") {
            guard bytes[next] >= 0x20 else { return nil }
            next += 1
        }
        guard next < bytes.count else { return nil }
        guard bytes[next] == UInt8(ascii: "\\") else {
            defer { next += 1 }
            return String(decoding: bytes[start..<next], as: UTF8.self)
        }
        var decoded = Array(bytes[start..<next])
        while next < bytes.count {
            let byte = bytes[next]
            next += 1
            switch byte {
            case UInt8(ascii: "\""): return String(decoding: decoded, as: UTF8.self)
            case UInt8(ascii: "\\"):
                guard let scalar = escape() else { return nil }
                decoded += Array(String(scalar).utf8)
            case 0..<0x20: return nil
            default: decoded.append(byte)
            }
        }
        return nil
    }

    /// What stands after a backslash.
    private mutating func escape() -> Unicode.Scalar? {
        guard next < bytes.count else { return nil }
        defer { next += 1 }
        switch bytes[next] {
        case UInt8(ascii: "\""): return "\""
        case UInt8(ascii: "\\"): return "\\"
        case UInt8(ascii: "/"): return "/"
        case UInt8(ascii: "b"): return "\u{8}"
        case UInt8(ascii: "f"): return "\u{c}"
        case UInt8(ascii: "n"): return "\n"
        case UInt8(ascii: "r"): return "\r"
        case UInt8(ascii: "t"): return "\t"
        case UInt8(ascii: "u"): return unicode()
        default: return nil
        }
    }

    /// `next` stands on the `u`, and afterwards on the last digit.
    private mutating func unicode() -> Unicode.Scalar? {
        guard let high = codeUnit() else { return nil }
        guard 0xd800..<0xdc00 ~= high else { return Unicode.Scalar(high) }
        guard next + 2 < bytes.count, bytes[next + 1] == UInt8(ascii: "\\"), bytes[next + 2] == UInt8(ascii: "u") else {
            return nil
        }
        next += 2
        guard let low = codeUnit(), 0xdc00..<0xe000 ~= low else { return nil }
        return Unicode.Scalar(0x10000 + (high - 0xd800) << 10 + (low - 0xdc00))
    }

    private mutating func codeUnit() -> UInt32? {
        guard next + 4 < bytes.count else { return nil }
        defer { next += 4 }
        return UInt32(String(decoding: bytes[next + 1...next + 4], as: UTF8.self), radix: 16)
    }
}
