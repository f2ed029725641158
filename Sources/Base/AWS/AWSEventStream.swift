/// Splits a body of the type `application/vnd.amazon.eventstream` into its messages.
public struct AWSEventStream: Sendable {
    public struct Message: Sendable {
        /// The headers whose values are strings.
        public let headers: [String: String]
        public let payload: [UInt8]
    }

    public enum Failure: Error, Sendable {
        case malformed
        case tooLarge(limitBytes: Int)
    }

    /// The total length, the length of the headers, and their checksum.
    private static let preludeBytes = 12
    private static let checksumBytes = 4
    /// The size of a header value by its type; nil if a length precedes the value.
    private static let valueBytes: [Int?] = [0, 0, 1, 2, 4, 8, nil, nil, 8, 16]
    private static let stringType = 7

    private let limitBytes: Int
    private var buffer: ArraySlice<UInt8> = []

    public init(limitBytes: Int) { self.limitBytes = limitBytes }

    public mutating func append(_ bytes: [UInt8]) {
        if buffer.startIndex > 0 { buffer = Array(buffer)[...] }
        buffer += bytes
    }

    /// Returns nil until another message is complete.
    public mutating func next() throws(Failure) -> Message? {
        guard buffer.count >= Self.preludeBytes else { return nil }
        var prelude = try Self.verified(buffer.prefix(Self.preludeBytes))
        let length = try prelude.takeInteger(bytes: 4)
        guard length <= limitBytes else { throw .tooLarge(limitBytes: limitBytes) }
        guard length >= Self.preludeBytes + Self.checksumBytes else { throw .malformed }
        guard buffer.count >= length else { return nil }
        var content = try Self.verified(buffer.take(length)).dropFirst(Self.preludeBytes)
        let headers = try Self.headers(in: content.take(prelude.takeInteger(bytes: 4)))
        return Message(headers: headers, payload: Array(content))
    }

    private static func headers(in bytes: ArraySlice<UInt8>) throws(Failure) -> [String: String] {
        var rest = bytes
        var headers: [String: String] = [:]
        while !rest.isEmpty {
            let name = String(decoding: try rest.takeField(lengthBytes: 1), as: UTF8.self)
            let type = try rest.takeInteger(bytes: 1)
            guard valueBytes.indices.contains(type) else { throw .malformed }
            let value =
                if let size = valueBytes[type] { try rest.take(size) } else { try rest.takeField(lengthBytes: 2) }
            if type == stringType { headers[name] = String(decoding: value, as: UTF8.self) }
        }
        return headers
    }

    /// Checks the CRC-32 at the end, and returns what precedes it.
    private static func verified(_ bytes: ArraySlice<UInt8>) throws(Failure) -> ArraySlice<UInt8> {
        var rest = bytes
        let content = try rest.take(bytes.count - checksumBytes)
        var checksum = UInt32.max
        for byte in content { checksum = crcTable[Int(UInt8(truncatingIfNeeded: checksum) ^ byte)] ^ (checksum >> 8) }
        guard try rest.takeInteger(bytes: checksumBytes) == Int(~checksum) else { throw .malformed }
        return content
    }

    private static let crcTable: [UInt32] = (0..<UInt32(256)).map { byte in
        let polynomial: UInt32 = 0xEDB8_8320
        var value = byte
        for _ in 0..<8 { value = value.isMultiple(of: 2) ? value >> 1 : polynomial ^ (value >> 1) }
        return value
    }
}

extension ArraySlice<UInt8> {
    fileprivate mutating func take(_ length: Int) throws(AWSEventStream.Failure) -> Self {
        guard length <= count else { throw .malformed }
        defer { self = dropFirst(length) }
        return prefix(length)
    }

    fileprivate mutating func takeInteger(bytes: Int) throws(AWSEventStream.Failure) -> Int {
        try take(bytes).reduce(0) { $0 << 8 | Int($1) }
    }

    fileprivate mutating func takeField(lengthBytes: Int) throws(AWSEventStream.Failure) -> Self {
        let length = try takeInteger(bytes: lengthBytes)
        return try take(length)
    }
}
