import Digests
public import Egress

/// Signs requests as the Standard Webhooks specification describes.
public enum StandardWebhook {
    /// A `v1` signature (HMAC-SHA256). A secret that starts with `whsec_` is decoded from base64.
    public static func headers(id: String, time: Int64, body: [UInt8], secret: Secret) -> [HTTPHeader] {
        let code = KeyedHash.code(key: SignatureScheme.key(of: secret.reveal()), content(id, time, body))
        return headers(id: id, time: time, signatures: ["v1,\(KeyedHash.base64(code))"])
    }

    /// One `v1a` signature (Ed25519) for each seed of 32 bytes.
    public static func headers(id: String, time: Int64, body: [UInt8], seeds: [[UInt8]]) -> [HTTPHeader] {
        let message = content(id, time, body)
        let signatures = seeds.compactMap { PrivateKey(ed25519: $0).signature(of: message) }
        return headers(id: id, time: time, signatures: signatures.map { "v1a,\(KeyedHash.base64($0))" })
    }

    /// The key with which receivers verify the signatures of a seed of 32 bytes.
    public static func publicKey(seed: [UInt8]) -> String {
        "whpk_" + KeyedHash.base64(PrivateKey(ed25519: seed).rawPublicKey)
    }

    static func headers(id: String, time: Int64, signatures: [String]) -> [HTTPHeader] {
        [HTTPHeader("webhook-id", id), HTTPHeader("webhook-timestamp", String(time))]
            + (signatures.isEmpty ? [] : [HTTPHeader("webhook-signature", signatures.joined(separator: " "))])
    }

    private static func content(_ id: String, _ time: Int64, _ body: [UInt8]) -> [UInt8] {
        Array("\(id).\(time).".utf8) + body
    }
}
