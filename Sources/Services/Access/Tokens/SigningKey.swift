import FoundationEssentials

/// A P-256 key of this node. The private half never leaves its memory.
struct SigningKey: Sendable {
    /// What tokens call it (`kid`), and the id of the credential with its public half.
    let id = "signer-\(Base62.random(length: 22))"
    /// Microseconds since 1970.
    let madeAt: UInt64
    private let key = P256PrivateKey()

    init(madeAt: UInt64) { self.madeAt = madeAt }

    /// ES256 (RFC 7518 §3.4). Nil if there is no memory for it.
    func signature(of bytes: [UInt8]) -> [UInt8]? {
        key.signature(of: bytes)
    }

    /// A JSON Web Signature in compact form (RFC 7515 §7.1). Nil if there is no memory for it.
    /// - Parameter header: JSON that names ES256 and this key.
    func signed(_ payload: [UInt8], header: String) -> String? {
        let signed = Base64.urlText(header.utf8) + "." + Base64.urlText(payload)
        return signature(of: Array(signed.utf8)).map { signed + "." + Base64.urlText($0) }
    }

    /// The public half as a JSON Web Key (RFC 7517).
    var jwk: String {
        let (x, y) = (Base64.urlText(key.point.prefix(32)), Base64.urlText(key.point.suffix(32)))
        return #"{"kty":"EC","crv":"P-256","alg":"ES256","use":"sig","kid":"\#(id)","x":"\#(x)","y":"\#(y)"}"#
    }
}

extension VerificationKey {
    private struct Coordinates: Decodable {
        let x: String
        let y: String
    }

    /// Nil for what no `SigningKey` wrote.
    init?(jwk: String) {
        guard let point = try? JSONDecoder().decode(Coordinates.self, from: Data(jwk.utf8)),
            let x = Base64.bytes(urlText: point.x.utf8), let y = Base64.bytes(urlText: point.y.utf8),
            let key = VerificationKey(curve: .p256, point: x + y)
        else { return nil }
        self = key
    }
}
