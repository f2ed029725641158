/// A value that lists its fields once, for both writing and reading.
protocol Archived: Sendable {
    init()
    mutating func archive(_ archive: inout Archive)
}

/// Little-endian fields without names. After damaged input, all further reads leave their fields unchanged.
struct Archive {
    /// No model has a number near this, and conversions to `Int` are safe below it.
    private static let largest: Double = 1e15

    private(set) var bytes: [UInt8]
    /// Nil while writing.
    private var position: Int?
    private(set) var isDamaged: Bool = false

    init() { bytes = [] }
    init(reading bytes: [UInt8]) { (self.bytes, position) = (bytes, 0) }

    var isAtEnd: Bool { position == bytes.count }

    mutating func require(_ condition: Bool) { isDamaged = isDamaged || !condition }

    mutating func field<Number: FixedWidthInteger & UnsignedInteger>(_ value: inout Number) {
        guard let start = position else { return withUnsafeBytes(of: value.littleEndian) { bytes += $0 } }
        let end = start + MemoryLayout<Number>.size
        require(end <= bytes.count)
        guard !isDamaged else { return }
        value = bytes[start..<end].reversed().reduce(0) { $0 << 8 | Number($1) }
        position = end
    }

    mutating func field(_ value: inout Double) {
        var bits = value.bitPattern
        field(&bits)
        value = Double(bitPattern: bits)
        require(abs(value) < Self.largest)
    }

    mutating func field(_ value: inout Float) {
        var bits = value.bitPattern
        field(&bits)
        value = Float(bitPattern: bits)
        require(abs(value) < Float(Self.largest))
    }

    mutating func field(_ value: inout String) {
        var utf8 = Array(value.utf8)
        list(&utf8, filler: 0) { $0.field(&$1) }
        value = String(decoding: utf8, as: UTF8.self)
    }

    /// An array whose length never changes.
    mutating func fixed(_ values: inout [Double]) {
        for index in values.indices { field(&values[index]) }
    }

    mutating func list<Element: Archived>(_ values: inout [Element]) {
        list(&values, filler: Element()) { $1.archive(&$0) }
    }

    private mutating func list<Element>(
        _ values: inout [Element], filler: Element, _ element: (inout Archive, inout Element) -> Void
    ) {
        var count = UInt16(values.count)
        field(&count)
        if position != nil { values = Array(repeating: filler, count: isDamaged ? 0 : Int(count)) }
        for index in values.indices where !isDamaged { element(&self, &values[index]) }
    }
}
