/// Writes JSON: the same calls always give the same bytes.
///
/// The caller keeps the grammar (a name before each member, and so on); the writer puts the commas.
public struct JSONWriter: Sendable {
    public private(set) var bytes: [UInt8] = []
    private var needsComma = false

    public init(capacity: Int = 512) {
        bytes.reserveCapacity(capacity)
    }

    // MARK: Containers

    public mutating func object(_ body: (inout JSONWriter) -> Void) {
        open(UInt8(ascii: "{"))
        body(&self)
        close(UInt8(ascii: "}"))
    }

    public mutating func array(_ body: (inout JSONWriter) -> Void) {
        open(UInt8(ascii: "["))
        body(&self)
        close(UInt8(ascii: "]"))
    }

    @inlinable
    public mutating func array<Element>(
        of elements: some Sequence<Element>, _ each: (inout JSONWriter, Element) -> Void
    ) {
        array { json in
            for element in elements { each(&json, element) }
        }
    }

    private mutating func open(_ bracket: UInt8) {
        separate()
        bytes.append(bracket)
        needsComma = false
    }

    private mutating func close(_ bracket: UInt8) {
        bytes.append(bracket)
        needsComma = true
    }

    private mutating func separate() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
        needsComma = true
    }

    // MARK: Names

    public mutating func name(_ name: StaticString) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        bytes.append(contentsOf: UnsafeBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
        bytes.append(UInt8(ascii: "\""))
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    public mutating func name(_ name: String) {
        separate()
        quote(name)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    // MARK: Values

    public mutating func null() { literal("null") }
    public mutating func bool(_ value: Bool) { literal(value ? "true" : "false") }

    @inlinable
    public mutating func integer(_ value: some BinaryInteger & Sendable) {
        if let value = UInt64(exactly: value) { unsigned(value) } else { number(written: String(value)) }
    }

    @usableFromInline
    mutating func unsigned(_ value: UInt64) {
        separate()
        var scale: UInt64 = 1
        while scale <= value / 10 { scale *= 10 }
        while scale > 0 {
            bytes.append(UInt8(ascii: "0") + UInt8(value / scale % 10))
            scale /= 10
        }
    }

    public mutating func number(written digits: String) {
        separate()
        bytes.append(contentsOf: digits.utf8)
    }

    /// Copies a value that the parser has already checked.
    mutating func verbatim(_ text: ArraySlice<UInt8>) {
        separate()
        bytes.append(contentsOf: text)
    }

    /// The shortest digits that read back as the same number; null for what JSON has no number for.
    public mutating func number(_ value: Double) {
        guard value.isFinite else { return null() }
        separate()
        bytes.append(contentsOf: (Int64(exactly: value)?.description ?? value.description).utf8)
    }

    public mutating func float(_ value: Float) {
        guard value.isFinite else { return null() }
        separate()
        bytes.append(contentsOf: value.description.utf8)
    }

    /// `value` divided by ten to the power of `digits`, exactly and without superfluous zeros.
    public mutating func decimal(_ value: UInt64, digits: Int) {
        separate()
        var scale: UInt64 = 1
        for _ in 0..<digits { scale *= 10 }
        bytes.append(contentsOf: String(value / scale).utf8)
        var rest = value % scale
        guard rest > 0 else { return }
        bytes.append(UInt8(ascii: "."))
        while rest > 0 {
            scale /= 10
            bytes.append(UInt8(ascii: "0") + UInt8(rest / scale))
            rest %= scale
        }
    }

    public mutating func string(_ text: String) {
        separate()
        quote(text)
    }

    /// Bytes that are one JSON value already.
    public mutating func raw(_ json: some Collection<UInt8>) {
        separate()
        bytes.append(contentsOf: json)
    }

    private mutating func literal(_ word: StaticString) {
        separate()
        bytes.append(contentsOf: UnsafeBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount))
    }

    private mutating func quote(_ text: String) {
        bytes.append(UInt8(ascii: "\""))
        var text = text
        text.withUTF8 { utf8 in
            var start = 0
            for position in 0..<utf8.count {
                let byte = utf8[position]
                guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") || byte == 0x7F else {
                    continue
                }
                bytes.append(contentsOf: UnsafeBufferPointer(rebasing: utf8[start..<position]))
                escape(byte)
                start = position + 1
            }
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: utf8[start...]))
        }
        bytes.append(UInt8(ascii: "\""))
    }

    private mutating func escape(_ byte: UInt8) {
        bytes.append(UInt8(ascii: "\\"))
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes.append(byte)
        case 0x0A: bytes.append(UInt8(ascii: "n"))
        case 0x0D: bytes.append(UInt8(ascii: "r"))
        case 0x09: bytes.append(UInt8(ascii: "t"))
        default:
            bytes.append(contentsOf: "u00".utf8)
            bytes.append(Self.digits[Int(byte >> 4)])
            bytes.append(Self.digits[Int(byte & 15)])
        }
    }

    private static let digits = Array("0123456789abcdef".utf8)
}

extension JSONWriter {
    public mutating func field(_ name: StaticString, _ value: String) {
        self.name(name)
        string(value)
    }

    public mutating func field(_ name: StaticString, _ value: String?) {
        self.name(name)
        if let value { string(value) } else { null() }
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ value: some BinaryInteger & Sendable) {
        self.name(name)
        integer(value)
    }

    @inlinable
    public mutating func field(_ name: StaticString, _ value: (some BinaryInteger & Sendable)?) {
        self.name(name)
        if let value { integer(value) } else { null() }
    }

    public mutating func field(_ name: StaticString, _ value: Bool) {
        self.name(name)
        bool(value)
    }

    public mutating func field(_ name: StaticString, decimal value: UInt64?, digits: Int) {
        self.name(name)
        if let value { decimal(value, digits: digits) } else { null() }
    }

    public mutating func field(_ name: StaticString, raw json: [UInt8]?) {
        self.name(name)
        if let json, !json.isEmpty { raw(json) } else { null() }
    }

    public mutating func field(_ name: StaticString, slice json: ArraySlice<UInt8>?) {
        self.name(name)
        if let json, !json.isEmpty { verbatim(json) } else { null() }
    }

    public mutating func field(_ name: StaticString, object body: (inout JSONWriter) -> Void) {
        self.name(name)
        object(body)
    }

    public mutating func field(_ name: StaticString, array body: (inout JSONWriter) -> Void) {
        self.name(name)
        array(body)
    }

    @inlinable
    public mutating func field(_ name: StaticString, strings: some Sequence<String>) {
        self.name(name)
        array(of: strings) { $0.string($1) }
    }

    /// One value on its own.
    public static func document(capacity: Int = 512, _ body: (inout JSONWriter) -> Void) -> [UInt8] {
        var writer = JSONWriter(capacity: capacity)
        body(&writer)
        return writer.bytes
    }
}
