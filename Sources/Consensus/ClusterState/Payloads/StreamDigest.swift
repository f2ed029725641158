/// SHA-256 of bytes that arrive in pieces.
public struct StreamDigest: Sendable {
    private var hasher = SHA256.Hasher()

    public init() {}

    public mutating func update(_ bytes: [UInt8]) { hasher.update(bytes) }

    /// 64 hexadecimal digits.
    public var text: String { hasher.finish().description }
}
