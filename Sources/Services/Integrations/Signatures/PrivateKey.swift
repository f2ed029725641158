import COpenSSL
import Digests
import Egress
import JSON

/// An RSA or Ed25519 key that signs.
final class PrivateKey {
    private let key: OpaquePointer

    /// Nil unless the text is an unencrypted RSA key in PEM format.
    init?(rsa pem: Secret) {
        let parsed = Array(pem.reveal().utf8).withUnsafeBytes { bytes -> OpaquePointer? in
            guard let input = BIO_new_mem_buf(bytes.baseAddress, Int32(clamping: bytes.count)) else { return nil }
            defer { BIO_free(input) }
            // Without a callback OpenSSL would prompt for a passphrase.
            return PEM_read_bio_PrivateKey(input, nil, { _, _, _, _ in -1 }, nil)
        }
        defer { ERR_clear_error() }
        guard let parsed, EVP_PKEY_get_base_id(parsed) == EVP_PKEY_RSA else {
            EVP_PKEY_free(parsed)
            return nil
        }
        key = parsed
    }

    init(ed25519 seed: [UInt8]) {
        guard let key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count) else {
            preconditionFailure("an Ed25519 seed has 32 bytes")
        }
        self.key = key
    }

    deinit { EVP_PKEY_free(key) }

    /// The public half of an Ed25519 key.
    var rawPublicKey: [UInt8] {
        var (bytes, length) = ([UInt8](repeating: 0, count: 32), 32)
        let status = EVP_PKEY_get_raw_public_key(key, &bytes, &length)
        precondition(status == 1, "only Ed25519 keys have a raw form")
        return bytes
    }

    /// RSASSA-PKCS1-v1_5 with SHA-256, or Ed25519. Nil if OpenSSL rejects the key.
    func signature(of message: [UInt8]) -> [UInt8]? {
        let context = EVP_MD_CTX_new()
        defer {
            EVP_MD_CTX_free(context)
            ERR_clear_error()
        }
        let digest = EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA ? EVP_sha256() : nil
        var length = Int(EVP_PKEY_get_size(key))
        var signature = [UInt8](repeating: 0, count: length)
        guard EVP_DigestSignInit(context, nil, digest, nil, key) == 1,
            EVP_DigestSign(context, &signature, &length, message, message.count) == 1
        else { return nil }
        return Array(signature.prefix(length))
    }

    /// An RS256 JSON Web Token. Nil if the key is unusable.
    static func webToken(claims: JSONValue, pem: Secret) -> Secret? {
        func encoded(_ bytes: [UInt8]) -> String {
            KeyedHash.base64(bytes).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
        }
        let header: JSONValue = ["alg": "RS256", "typ": "JWT"]
        let content = "\(encoded(header.written())).\(encoded(claims.written()))"
        return PrivateKey(rsa: pem)?.signature(of: Array(content.utf8)).map { Secret("\(content).\(encoded($0))") }
    }

    static let unusable: String = "must be an unencrypted RSA private key in PEM format"

    static func faults(in account: Account) -> [FieldFault] {
        guard let pem = account["private_key"], webToken(claims: [:], pem: pem) == nil else { return [] }
        return [FieldFault("credentials.private_key", unusable)]
    }
}
