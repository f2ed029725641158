import COpenSSL

/// A newly generated ECDSA key on the P-256 curve.
struct P256PrivateKey: Sendable {
    private static let integerBytes = 32

    private let key: OpenSSLKey
    /// The two coordinates of the public key, concatenated.
    let point: [UInt8]

    init() {
        let context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, nil)
        defer { EVP_PKEY_CTX_free(context) }
        var generated: OpaquePointer?
        // One format byte, then the coordinates.
        var encoded = [UInt8](repeating: 0, count: 1 + 2 * Self.integerBytes)
        let capacity = encoded.count
        var count = 0
        guard EVP_PKEY_keygen_init(context) == 1,
            EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) == 1,
            EVP_PKEY_generate(context, &generated) == 1, let generated,
            EVP_PKEY_get_octet_string_param(generated, "encoded-pub-key", &encoded, capacity, &count) == 1,
            count == capacity
        else { fatalError("OpenSSL cannot generate a P-256 key") }
        key = OpenSSLKey(taking: generated)
        point = Array(encoded.dropFirst())
    }

    /// An ES256 signature (RFC 7518 §3.4): the integers r and s, 32 bytes each. Nil if OpenSSL is out of memory.
    func signature(of message: [UInt8]) -> [UInt8]? {
        guard let context = EVP_MD_CTX_new() else { return nil }
        defer {
            EVP_MD_CTX_free(context)
            ERR_clear_error()
        }
        var count = Int(EVP_PKEY_get_size(key.pointer))
        var der = [UInt8](repeating: 0, count: count)
        guard EVP_DigestSignInit_ex(context, nil, SignatureAlgorithm.es256.digest, nil, nil, key.pointer, nil) == 1,
            EVP_DigestSign(context, &der, &count, message, message.count) == 1
        else { return nil }
        let decoded = der.withUnsafeBufferPointer { bytes in
            var position = bytes.baseAddress
            return d2i_ECDSA_SIG(nil, &position, count)
        }
        guard let decoded else { return nil }
        defer { ECDSA_SIG_free(decoded) }
        return [ECDSA_SIG_get0_r(decoded), ECDSA_SIG_get0_s(decoded)].flatMap { integer in
            [UInt8](unsafeUninitializedCapacity: Self.integerBytes) { bytes, count in
                count = Int(BN_bn2binpad(integer, bytes.baseAddress, Int32(Self.integerBytes)))
            }
        }
    }
}
