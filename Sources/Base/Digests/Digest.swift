import COpenSSL

/// Digests by OpenSSL, of bytes in memory: only MD5 can fail.
public enum Digest {
    public static func sha256(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Int(SHA256_DIGEST_LENGTH)) { output, count in
            amas_sha256(bytes, bytes.count, output.baseAddress)
            count = Int(SHA256_DIGEST_LENGTH)
        }
    }

    /// For S3's checksums. Nil if OpenSSL is configured without MD5, as in FIPS mode.
    public static func md5(_ bytes: [UInt8]) -> [UInt8]? {
        var output = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: UInt32 = 0
        guard EVP_Digest(bytes, bytes.count, &output, &count, EVP_md5(), nil) == 1 else {
            ERR_clear_error()
            return nil
        }
        return Array(output.prefix(Int(count)))
    }

    /// For the WebSocket handshake, which knows no other.
    public static func sha1(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Int(SHA_DIGEST_LENGTH)) { output, count in
            SHA1(bytes, bytes.count, output.baseAddress)
            count = Int(SHA_DIGEST_LENGTH)
        }
    }
}
