import COpenSSL
import ClusterState
import Digests
import TextEncoding

/// AES-256-GCM keys. One of them seals, normally the first; all of them open.
public struct Keyring: Sendable {
    struct Key: Sendable, CustomReflectable {
        let id: String
        fileprivate let bytes: [UInt8]

        var customMirror: Mirror { Mirror(self, children: ["id": id]) }

        /// - Parameter context: authenticated with the value, so that it cannot be opened in another context.
        func seal(_ plain: [UInt8], context: [UInt8]) -> SealedBytes {
            let nonce = Keyring.random(Keyring.nonceBytes)
            var tag = [UInt8](repeating: 0, count: Keyring.tagBytes)
            guard let cipher = Keyring.crypt(plain, bytes, nonce, context, tag: &tag, encrypts: true) else {
                preconditionFailure("OpenSSL cannot encrypt with AES-256-GCM")
            }
            return SealedBytes(keyID: id, bytes: nonce + cipher + tag)
        }

        func open(_ sealed: [UInt8], context: [UInt8]) throws(SecretError) -> [UInt8] {
            guard sealed.count >= Keyring.nonceBytes + Keyring.tagBytes else { throw .damaged }
            var tag = Array(sealed.suffix(Keyring.tagBytes))
            let nonce = Array(sealed.prefix(Keyring.nonceBytes))
            let cipher = Array(sealed.dropFirst(Keyring.nonceBytes).dropLast(Keyring.tagBytes))
            guard let plain = Keyring.crypt(cipher, bytes, nonce, context, tag: &tag, encrypts: false) else {
                throw .damaged
            }
            return plain
        }
    }

    fileprivate static let keyBytes: Int = 32
    fileprivate static let nonceBytes: Int = 12
    fileprivate static let tagBytes: Int = 16

    let keys: [Key]

    /// - Parameter text: one key of 64 hexadecimal digits per line. Empty lines and `#` comments are ignored.
    public init(text: String) throws(SecretError) {
        var keys: [Key] = []
        for (number, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let digits = line.prefix { $0 != "#" }.trimmed
            guard !digits.isEmpty else { continue }
            guard let bytes = Hexadecimal.bytes(digits), bytes.count == Self.keyBytes else {
                throw .noKeyring("line \(number + 1) is not a key of \(2 * Self.keyBytes) hexadecimal digits")
            }
            var digest = StreamDigest()
            digest.update(bytes)
            keys.append(Key(id: String(digest.text.prefix(16)), bytes: bytes))
        }
        guard !keys.isEmpty else { throw .noKeyring("it contains no key") }
        self.keys = keys
    }

    /// In the order of the file. An ID is the start of its key's SHA-256 digest, and is not secret.
    var keyIDs: [String] { keys.map(\.id) }

    func open(_ sealed: [UInt8], keyID: String, context: [UInt8]) throws(SecretError) -> [UInt8] {
        guard let key = keys.first(where: { $0.id == keyID }) else { throw .unknownKey(keyID) }
        return try key.open(sealed, context: context)
    }

    /// For each key, another one of 32 bytes that serves only this purpose.
    func derivedKeys(for purpose: String) -> [[UInt8]] {
        keys.map { KeyedHash.code(key: $0.bytes, Array(purpose.utf8)) }
    }

    fileprivate static func random(_ count: Int) -> [UInt8] { (0..<count).map { _ in .random(in: .min ... .max) } }

    private static func crypt(
        _ input: [UInt8], _ key: [UInt8], _ nonce: [UInt8], _ context: [UInt8], tag: inout [UInt8], encrypts: Bool
    ) -> [UInt8]? {
        let cipher = EVP_CIPHER_CTX_new()
        defer { EVP_CIPHER_CTX_free(cipher) }
        var output = [UInt8](repeating: 0, count: input.count + tagBytes)
        var (rest, length) = (output, Int32(0))
        let succeeded =
            EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0) == 1
            && EVP_CipherUpdate(cipher, nil, &length, context, Int32(context.count)) == 1
            && EVP_CipherUpdate(cipher, &output, &length, input, Int32(input.count)) == 1
            && (encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1)
            && EVP_CipherFinal_ex(cipher, &rest, &length) == 1
            && (!encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), &tag) == 1)
        return succeeded ? Array(output.prefix(input.count)) : nil
    }
}

/// The key of one file's chunks. The keyring seals only this key, so a reseal does not rewrite the file.
public struct DataKey: Sendable, Codable, CustomReflectable {
    /// What sealing adds to a chunk.
    public static let overheadBytes = Keyring.nonceBytes + Keyring.tagBytes

    private let bytes: [UInt8]

    public init() { bytes = Keyring.random(Keyring.keyBytes) }

    public var customMirror: Mirror { Mirror(self, children: []) }

    /// - Parameter position: authenticated with the chunk, so that chunks cannot be exchanged.
    public func seal(_ chunk: [UInt8], at position: Int) -> [UInt8] {
        Keyring.Key(id: "", bytes: bytes).seal(chunk, context: Array("\(position)".utf8)).bytes
    }

    /// Returns nil if the chunk is damaged.
    public func open(_ chunk: [UInt8], at position: Int) -> [UInt8]? {
        try? Keyring.Key(id: "", bytes: bytes).open(chunk, context: Array("\(position)".utf8))
    }
}

extension Keyring: CustomReflectable, CustomStringConvertible {
    public var description: String { "keyring with \(keyIDs.joined(separator: ", "))" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
