import COpenSSL

/// A public key that verifies JSON Web Signatures, and only with the algorithms of its own key type.
struct VerificationKey: Sendable {
    enum Curve {
        case p256, p384
    }

    private static let rsaBits: ClosedRange<Int32> = 2048...16384

    private let key: OpenSSLKey
    private let algorithms: [SignatureAlgorithm]
    private let signatureBytes: Int

    /// An RSA key from big-endian integers. Nil for a weak key.
    init?(modulus: [UInt8], exponent: [UInt8]) {
        let rsaEncryption = DER.objectIdentifier([0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01])
        let numbers = DER.sequence(DER.integer(modulus) + DER.integer(exponent))
        // With the exponent 1 every padded digest is its own signature.
        guard let last = exponent.last, last % 2 == 1, Array(exponent.drop { $0 == 0 }) != [1],
            let key = Self.decode(algorithm: rsaEncryption + DER.null, key: numbers),
            Self.rsaBits.contains(EVP_PKEY_get_bits(key.pointer))
        else { return nil }
        self.key = key
        algorithms = [.rs256, .rs384, .rs512, .ps256]
        signatureBytes = Int(EVP_PKEY_get_size(key.pointer))
    }

    /// An ECDSA key from its two coordinates, concatenated. Nil unless the point is on the curve.
    init?(curve: Curve, point: [UInt8]) {
        let ecPublicKey = DER.objectIdentifier([0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01])
        let (name, algorithm): ([UInt8], SignatureAlgorithm) =
            switch curve {
            case .p256: ([0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07], .es256)
            case .p384: ([0x2B, 0x81, 0x04, 0x00, 0x22], .es384)
            }
        let uncompressed: [UInt8] = [0x04] + point
        guard let key = Self.decode(algorithm: ecPublicKey + DER.objectIdentifier(name), key: uncompressed) else {
            return nil
        }
        self.key = key
        algorithms = [algorithm]
        signatureBytes = point.count
    }

    init?(ed25519 point: [UInt8]) {
        guard let key = Self.decode(algorithm: DER.objectIdentifier([0x2B, 0x65, 0x70]), key: point) else { return nil }
        self.key = key
        algorithms = [.edDSA]
        signatureBytes = 64
    }

    func verifies(_ signature: [UInt8], of message: [UInt8], algorithm: SignatureAlgorithm) -> Bool {
        guard algorithms.contains(algorithm), signature.count == signatureBytes, let context = EVP_MD_CTX_new() else {
            return false
        }
        defer {
            EVP_MD_CTX_free(context)
            // Errors left in the thread's queue would be reported by the next, unrelated, OpenSSL call.
            ERR_clear_error()
        }
        var options: OpaquePointer?
        guard EVP_DigestVerifyInit_ex(context, &options, algorithm.digest, nil, nil, key.pointer, nil) == 1 else {
            return false
        }
        var encoded = signature
        switch algorithm {
        case .ps256:
            guard EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1,
                EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1
            else { return false }
        case .es256, .es384:
            let half = signature.count / 2
            encoded = DER.sequence(DER.integer(signature[..<half]) + DER.integer(signature[half...]))
        case .rs256, .rs384, .rs512, .edDSA: break
        }
        return EVP_DigestVerify(context, encoded, encoded.count, message, message.count) == 1
    }

    /// Builds and decodes a SubjectPublicKeyInfo (RFC 5280 §4.1).
    private static func decode(algorithm: [UInt8], key: [UInt8]) -> OpenSSLKey? {
        defer { ERR_clear_error() }
        return DER.sequence(DER.sequence(algorithm) + DER.bitString(key)).withUnsafeBufferPointer { bytes in
            var position = bytes.baseAddress
            return d2i_PUBKEY(nil, &position, bytes.count).map(OpenSSLKey.init(taking:))
        }
    }
}
