import COpenSSL
import FoundationEssentials

/// The keyed hash (HMAC, RFC 2104) by which platforms sign their requests.
public enum KeyedHash {
    public enum Algorithm: CaseIterable, Sendable {
        case sha1, sha256, sha384, sha512

        public var title: String {
            switch self {
            case .sha1: "HMAC-SHA-1"
            case .sha256: "HMAC-SHA-256"
            case .sha384: "HMAC-SHA-384"
            case .sha512: "HMAC-SHA-512"
            }
        }

        /// Of its result, in bytes.
        public var length: Int {
            switch self {
            case .sha1: 20
            case .sha256: 32
            case .sha384: 48
            case .sha512: 64
            }
        }

        fileprivate var digest: OpaquePointer? {
            switch self {
            case .sha1: EVP_sha1()
            case .sha256: EVP_sha256()
            case .sha384: EVP_sha384()
            case .sha512: EVP_sha512()
            }
        }
    }

    public static func code(_ algorithm: Algorithm = .sha256, key: [UInt8], _ message: [UInt8]) -> [UInt8] {
        var code = [UInt8](repeating: 0, count: 64)
        var length: UInt32 = 0
        let result = HMAC(algorithm.digest, key, Int32(key.count), message, message.count, &code, &length)
        precondition(result != nil, "OpenSSL computes these four everywhere")
        return Array(code.prefix(Int(length)))
    }

    /// In a time that does not tell where they differ.
    public static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && CRYPTO_memcmp(left, right, left.count) == 0
    }

    // MARK: As text

    public static func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

    /// Nil for what is not base64.
    public static func bytes(base64 text: String) -> [UInt8]? {
        Data(base64Encoded: text).flatMap { $0.isEmpty ? nil : Array($0) }
    }
}
