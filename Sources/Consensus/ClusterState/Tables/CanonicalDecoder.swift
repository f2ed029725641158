import FoundationEssentials
import SwiftProtobuf

/// Reads what `CanonicalEncoder` writes. Like it, this is compiled together with the generated code, which makes it several
/// times as fast as the library's decoder.
///
/// It never decides that bytes are invalid. It gives up on anything unusual, unknown fields included, and the library
/// decides, so every build accepts the same commands.
struct CanonicalDecoder: SwiftProtobuf.Decoder {
    struct Unusual: Error {}

    enum Depth {
        case whole
        /// Checks text and bytes, but leaves them empty, except the digests of payload parts and the sources of a task.
        case outline
    }

    private enum Wire: UInt64 {
        case varint = 0
        case fixed64 = 1
        case delimited = 2
    }

    /// The fields of `TaskSpec` that `SourceIndex` reads.
    private enum SourceField: Int {
        case dependsOn = 9
        case baselineTaskID = 22
    }

    private let bytes: UnsafeRawBufferPointer
    private let depth: Depth
    private var position: Int = 0
    private var isSpec = false
    private var fieldNumber = 0
    /// The wire type of the field whose value has not been read yet.
    private var unread: UInt64?

    private init(_ bytes: UnsafeRawBufferPointer, _ depth: Depth) { (self.bytes, self.depth) = (bytes, depth) }

    /// Nil if the bytes are not those of a message whose fields this build all knows.
    static func read<M: SwiftProtobuf.Message>(_ bytes: ArraySlice<UInt8>, _ depth: Depth = .whole) -> M? {
        if let message: M = readUsual(bytes, depth) { return message }
        guard let message = try? M(serializedBytes: [UInt8](bytes)), !UnknownFields.exist(in: message) else {
            return nil
        }
        return message
    }

    /// For the bytes of a row, which apply has encoded or a restore has checked.
    static func stored<M: SwiftProtobuf.Message>(_ bytes: ArraySlice<UInt8>) -> M {
        guard let message: M = read(bytes) else { preconditionFailure("a stored row can be decoded") }
        return message
    }

    /// Nil where the library has to decide.
    static func readUsual<M: SwiftProtobuf.Message>(_ bytes: ArraySlice<UInt8>, _ depth: Depth = .whole) -> M? {
        bytes.withUnsafeBytes { try? decode($0, depth) }
    }

    private static func decode<M: SwiftProtobuf.Message>(_ bytes: UnsafeRawBufferPointer, _ depth: Depth) throws -> M {
        var (message, decoder) = (M(), Self(bytes, M.self == PayloadPart.self ? .whole : depth))
        decoder.isSpec = M.self == TaskSpec.self
        try message.decodeMessage(decoder: &decoder)
        // A message without fields reads none.
        guard decoder.position == bytes.count, decoder.unread == nil else { throw Unusual() }
        return message
    }

    mutating func nextFieldNumber() throws -> Int? {
        guard unread == nil else { throw Unusual() }
        guard position < bytes.count else { return nil }
        let start: Int = position
        let tag: UInt64 = try nextVarint()
        guard position - start <= 2 else { throw Unusual() }
        unread = tag & 7
        fieldNumber = Int(tag >> 3)
        return fieldNumber
    }

    // MARK: Fields

    mutating func decodeSingularBoolField(value: inout Bool) throws { value = try varint() != 0 }
    mutating func decodeSingularBoolField(value: inout Bool?) throws { value = try varint() != 0 }
    mutating func decodeSingularUInt32Field(value: inout UInt32) throws { value = try narrow(varint()) }
    mutating func decodeSingularUInt32Field(value: inout UInt32?) throws { value = try narrow(varint()) }
    mutating func decodeSingularUInt64Field(value: inout UInt64) throws { value = try varint() }
    mutating func decodeSingularUInt64Field(value: inout UInt64?) throws { value = try varint() }
    mutating func decodeSingularFixed64Field(value: inout UInt64) throws { value = try fixed64() }
    mutating func decodeSingularFixed64Field(value: inout UInt64?) throws { value = try fixed64() }
    mutating func decodeSingularStringField(value: inout String) throws { value = try text() }
    mutating func decodeSingularStringField(value: inout String?) throws { value = try text() }
    mutating func decodeSingularBytesField(value: inout Data) throws { value = try data() }
    mutating func decodeSingularBytesField(value: inout Data?) throws { value = try data() }
    mutating func decodeSingularEnumField<E: Enum>(value: inout E) throws { value = try code() }
    mutating func decodeSingularEnumField<E: Enum>(value: inout E?) throws { value = try code() }
    mutating func decodeRepeatedStringField(value: inout [String]) throws { value.append(try text()) }
    mutating func decodeRepeatedBytesField(value: inout [Data]) throws { value.append(try data()) }
    mutating func decodeRepeatedUInt32Field(value: inout [UInt32]) throws { value += try packed().map(narrow) }
    mutating func decodeRepeatedUInt64Field(value: inout [UInt64]) throws { value += try packed() }

    mutating func decodeSingularMessageField<M: SwiftProtobuf.Message>(value: inout M?) throws {
        guard value == nil else { throw Unusual() }
        let message: M = try Self.decode(delimited(), depth)
        value = message
    }

    mutating func decodeRepeatedMessageField<M: SwiftProtobuf.Message>(value: inout [M]) throws {
        value.append(try Self.decode(delimited(), depth))
    }

    // MARK: Values

    private mutating func begin(_ wire: Wire) throws {
        guard unread == wire.rawValue else { throw Unusual() }
        unread = nil
    }

    private mutating func nextVarint() throws -> UInt64 {
        var (value, shift): (UInt64, UInt64) = (0, 0)
        for place in position..<min(bytes.count, position + 10) {
            let byte: UInt8 = bytes[place]
            value |= UInt64(byte & 0x7F) &<< shift
            shift &+= 7
            guard byte < 0x80 else { continue }
            position = place + 1
            return value
        }
        throw Unusual()
    }

    private mutating func next(_ count: UInt64) throws -> UnsafeRawBufferPointer {
        guard count <= UInt64(bytes.count - position) else { throw Unusual() }
        defer { position += Int(count) }
        return UnsafeRawBufferPointer(rebasing: bytes[position..<(position + Int(count))])
    }

    private mutating func varint() throws -> UInt64 {
        try begin(.varint)
        return try nextVarint()
    }

    private func narrow(_ value: UInt64) throws -> UInt32 {
        guard value <= UInt32.max else { throw Unusual() }
        return UInt32(value)
    }

    private mutating func fixed64() throws -> UInt64 {
        try begin(.fixed64)
        return UInt64(littleEndian: try next(8).loadUnaligned(as: UInt64.self))
    }

    private mutating func code<E: Enum>() throws -> E {
        let number: UInt64 = try varint()
        guard number <= Int32.max, let code = E(rawValue: Int(number)) else { throw Unusual() }
        return code
    }

    private mutating func delimited() throws -> UnsafeRawBufferPointer {
        try begin(.delimited)
        return try next(nextVarint())
    }

    private mutating func packed() throws -> [UInt64] {
        var (inner, numbers): (Self, [UInt64]) = (Self(try delimited(), depth), [])
        while inner.position < inner.bytes.count { numbers.append(try inner.nextVarint()) }
        return numbers
    }

    private mutating func data() throws -> Data {
        let field: UnsafeRawBufferPointer = try delimited()
        guard depth == .whole, let start = field.baseAddress else { return Data() }
        return Data(bytes: start, count: field.count)
    }

    private mutating func text() throws -> String {
        let field: UnsafeRawBufferPointer = try delimited()
        guard Bytes.isUTF8(field) else { throw Unusual() }
        let isKept = depth == .whole || isSpec && SourceField(rawValue: fieldNumber) != nil
        return isKept ? String(decoding: field, as: UTF8.self) : ""
    }
}
