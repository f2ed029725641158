/// A public key of the identity provider. It knows the algorithms that it is good for, so that no token can have it
/// used otherwise: as the secret of an HMAC, for one.
struct ProviderKey: Sendable {
    /// As tokens name it. A provider with one key need not name it.
    let id: String?
    /// The only one that the provider uses it with; nil: any of its kind.
    private let algorithm: String?
    private let material: VerificationKey

    /// Nil for a key that is for something else, is of a kind that is not known here, or can be broken.
    init?(_ key: JSONWebKey) {
        guard key.use ?? "sig" == "sig", let material = Self.material(of: key) else { return nil }
        id = key.kid
        algorithm = key.alg
        self.material = material
    }

    private static func material(of key: JSONWebKey) -> VerificationKey? {
        func bytes(_ text: String?) -> [UInt8] { text.flatMap { Base64.bytes(urlText: $0.utf8) } ?? [] }
        return switch (key.kty ?? "", key.crv ?? "") {
        case ("RSA", _): VerificationKey(modulus: bytes(key.n), exponent: bytes(key.e))
        case ("EC", "P-256"): VerificationKey(curve: .p256, point: bytes(key.x) + bytes(key.y))
        case ("EC", "P-384"): VerificationKey(curve: .p384, point: bytes(key.x) + bytes(key.y))
        case ("OKP", "Ed25519"): VerificationKey(ed25519: bytes(key.x))
        default: nil
        }
    }

    /// - Parameter algorithm: as the token's header has it (RFC 7518 §3.1, RFC 8037).
    func hasSigned(_ bytes: [UInt8], _ signature: [UInt8], by algorithm: String) -> Bool {
        guard self.algorithm == nil || self.algorithm == algorithm else { return false }
        return SignatureAlgorithm(rawValue: algorithm).map { material.verifies(signature, of: bytes, algorithm: $0) }
            ?? false
    }
}

/// A public key as RFC 7517 writes it, as far as it is of use here.
struct JSONWebKey: Codable, Sendable {
    var kty: String?
    var use: String?
    var kid: String?
    var alg: String?
    var crv: String?
    var n: String?
    var e: String?
    var x: String?
    var y: String?
}
