import COpenSSL

/// What platforms sign their requests with (RFC 2104), computed by OpenSSL.
public enum SigningHash: Sendable {
    case sha1, sha256, sha512

    func code(_ message: String, key: String) -> [UInt8] {
        let digest =
            switch self {
            case .sha1: EVP_sha1()
            case .sha256: EVP_sha256()
            case .sha512: EVP_sha512()
            }
        var (code, length) = ([UInt8](repeating: 0, count: 64), UInt32(0))
        let (key, message) = (Array(key.utf8), Array(message.utf8))
        _ = HMAC(digest, key, Int32(key.count), message, message.count, &code, &length)
        return Array(code.prefix(Int(length)))
    }
}
