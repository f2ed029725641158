import NIOCore

extension ByteBuffer {
    /// Reads one PackStream value.
    /// - Parameter depth: how many lists, maps and structures may be nested.
    mutating func readPackStream(depth: Int) throws(BoltError) -> BoltValue {
        let marker = try number(UInt8.self)
        switch marker {
        case 0x00...0x7F, 0xF0...0xFF: return .integer(Int64(Int8(bitPattern: marker)))
        case 0xC0: return .null
        case 0xC1: return .float(Double(bitPattern: try number(UInt64.self)))
        case 0xC2, 0xC3: return .bool(marker == 0xC3)
        case 0xC8: return .integer(Int64(try number(Int8.self)))
        case 0xC9: return .integer(Int64(try number(Int16.self)))
        case 0xCA: return .integer(Int64(try number(Int32.self)))
        case 0xCB: return .integer(try number(Int64.self))
        case 0xCC...0xCE: return .bytes(readBytes(length: try size(marker)) ?? [])
        case 0x80...0x8F, 0xD0...0xD2: return .string(readString(length: try size(marker)) ?? "")
        case 0x90...0x9F, 0xD4...0xD6: return .list(try values(size(marker), depth: depth))
        case 0xA0...0xAF, 0xD8...0xDA:
            let items = try values(2 * size(marker), depth: depth)
            var entries: [String: BoltValue] = [:]
            for index in stride(from: 0, to: items.count, by: 2) {
                guard let key = items[index].stringValue else { throw .protocolViolation("a map key is not a string") }
                entries[key] = items[index + 1]
            }
            return .map(entries)
        case 0xB0...0xBF:
            return .structure(tag: try number(UInt8.self), fields: try values(size(marker), depth: depth))
        default: throw .protocolViolation("invalid PackStream marker 0x\(String(marker, radix: 16))")
        }
    }

    private static var truncated: BoltError { .protocolViolation("a PackStream value is truncated") }

    private mutating func number<Number: FixedWidthInteger>(_: Number.Type) throws(BoltError) -> Number {
        guard let number: Number = readInteger() else { throw Self.truncated }
        return number
    }

    /// The size that a marker announces. Every element takes at least one byte, so it cannot exceed the remainder.
    private mutating func size(_ marker: UInt8) throws(BoltError) -> Int {
        let size: Int
        switch marker & 0x03 {
        case _ where marker < 0xC0: size = Int(marker & 0x0F)
        case 0: size = Int(try number(UInt8.self))
        case 1: size = Int(try number(UInt16.self))
        default: size = Int(try number(UInt32.self))
        }
        guard size <= readableBytes else { throw Self.truncated }
        return size
    }

    private mutating func values(_ count: Int, depth: Int) throws(BoltError) -> [BoltValue] {
        guard depth > 0 else { throw .protocolViolation("a PackStream value is nested too deeply") }
        var values: [BoltValue] = []
        for _ in 0..<count { values.append(try readPackStream(depth: depth - 1)) }
        return values
    }
}
