/// A value as bytes, for a process of the same build: its parts in their order, without names or versions. The node reads
/// what tools have found this way for each task, so it has to be cheap.
protocol Packable {
    func pack(into bytes: inout [UInt8])
    init(unpacking reader: inout PackedReader) throws(MalformedMessage)
}

/// The process at the other end has not written this message, or not all of it.
struct MalformedMessage: Error {}

/// Reads packed values one after the other.
struct PackedReader {
    private let bytes: [UInt8]
    private var position = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    mutating func next<Value: Packable>() throws(MalformedMessage) -> Value { try Value(unpacking: &self) }

    mutating func take(_ count: Int) throws(MalformedMessage) -> ArraySlice<UInt8> {
        guard count >= 0, count <= bytes.count - position else { throw MalformedMessage() }
        let start = position
        position += count
        return bytes[start..<position]
    }

    mutating func byte() throws(MalformedMessage) -> UInt8 {
        guard position < bytes.count else { throw MalformedMessage() }
        position += 1
        return bytes[position - 1]
    }
}

// MARK: What values are made of

extension Int: Packable {
    func pack(into bytes: inout [UInt8]) { Int64(self).pack(into: &bytes) }
    init(unpacking reader: inout PackedReader) throws(MalformedMessage) { self = Int(try Int64(unpacking: &reader)) }
}

extension Int64: Packable {
    func pack(into bytes: inout [UInt8]) {
        Swift.withUnsafeBytes(of: self) { bytes.append(contentsOf: $0) }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let taken = try reader.take(MemoryLayout<Int64>.size)
        self = taken.withUnsafeBytes { $0.loadUnaligned(as: Int64.self) }
    }
}

extension Double: Packable {
    func pack(into bytes: inout [UInt8]) { Int64(bitPattern: bitPattern).pack(into: &bytes) }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let pattern = try Int64(unpacking: &reader)
        self = Double(bitPattern: UInt64(bitPattern: pattern))
    }
}

extension Bool: Packable {
    func pack(into bytes: inout [UInt8]) { bytes.append(self ? 1 : 0) }
    init(unpacking reader: inout PackedReader) throws(MalformedMessage) { self = try reader.byte() != 0 }
}

extension String: Packable {
    func pack(into bytes: inout [UInt8]) {
        utf8.count.pack(into: &bytes)
        bytes.append(contentsOf: utf8)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let count = try Int(unpacking: &reader)
        self = String(decoding: try reader.take(count), as: UTF8.self)
    }
}

extension Optional: Packable where Wrapped: Packable {
    func pack(into bytes: inout [UInt8]) {
        (self != nil).pack(into: &bytes)
        if let value = self { value.pack(into: &bytes) }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        guard try Bool(unpacking: &reader) else {
            self = nil
            return
        }
        self = .some(try Wrapped(unpacking: &reader))
    }
}

extension Array: Packable where Element: Packable {
    func pack(into bytes: inout [UInt8]) {
        count.pack(into: &bytes)
        for element in self { element.pack(into: &bytes) }
    }

    /// Takes no room before the elements are there: what ran in the other process may have written the count.
    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let count = try Int(unpacking: &reader)
        guard count >= 0 else { throw MalformedMessage() }
        var elements: [Element] = []
        for _ in 0..<count { elements.append(try Element(unpacking: &reader)) }
        self = elements
    }
}

extension Dictionary: Packable where Key: Packable, Value: Packable {
    func pack(into bytes: inout [UInt8]) {
        count.pack(into: &bytes)
        for (key, value) in self {
            key.pack(into: &bytes)
            value.pack(into: &bytes)
        }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let count = try Int(unpacking: &reader)
        guard count >= 0 else { throw MalformedMessage() }
        var members: [Key: Value] = [:]
        for _ in 0..<count {
            let key = try Key(unpacking: &reader)
            members[key] = try Value(unpacking: &reader)
        }
        self = members
    }
}

/// Packed as its raw value.
protocol PackableByName: Packable, RawRepresentable where RawValue == String {}

extension PackableByName {
    func pack(into bytes: inout [UInt8]) { rawValue.pack(into: &bytes) }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let name = try String(unpacking: &reader)
        guard let value = Self(rawValue: name) else { throw MalformedMessage() }
        self = value
    }
}

/// Packed as JSON, which costs more and takes no code: for what is rarely sent.
protocol PackableAsJSON: Packable, Codable {}

extension PackableAsJSON {
    func pack(into bytes: inout [UInt8]) {
        let json = (try? AgentJSON.encode(self)) ?? []
        json.count.pack(into: &bytes)
        bytes.append(contentsOf: json)
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        let count = try Int(unpacking: &reader)
        let json = try reader.take(count)
        guard let value = try? AgentJSON.decode(Self.self, from: json) else { throw MalformedMessage() }
        self = value
    }
}
