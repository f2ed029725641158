/// The few DER encodings (X.690) needed to pass JSON Web Keys and signatures to OpenSSL.
enum DER {
    static func sequence(_ content: [UInt8]) -> [UInt8] { element(tag: 0x30, content) }

    static func objectIdentifier(_ encoded: [UInt8]) -> [UInt8] { element(tag: 0x06, encoded) }

    static func bitString(_ content: [UInt8]) -> [UInt8] { element(tag: 0x03, [0] + content) }

    static let null: [UInt8] = element(tag: 0x05, [])

    /// A non-negative integer from its big-endian bytes.
    static func integer(_ bytes: some Collection<UInt8>) -> [UInt8] {
        let digits = Array(bytes.drop { $0 == 0 })
        let needsSignByte = digits.first.map { $0 >= 0x80 } ?? true
        return element(tag: 0x02, needsSignByte ? [0] + digits : digits)
    }

    private static func element(tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        guard content.count >= 0x80 else { return [tag, UInt8(content.count)] + content }
        let length = withUnsafeBytes(of: content.count.bigEndian) { Array($0.drop { $0 == 0 }) }
        return [tag, 0x80 | UInt8(length.count)] + length + content
    }
}
