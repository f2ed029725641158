import Digests
public import Egress
import TextEncoding

/// Signs requests as the Standard Webhooks specification describes.
public enum StandardWebhook {
    private static let seedBytes = 32

    /// One `v1` signature (HMAC-SHA256) for each reading of the secret.
    /// - Parameter url: with it, a private key (`whsk_`) also gives a `v2a` signature.
    public static func headers(id: String, time: Int64, body: [UInt8], secret: Secret, url: String? = nil)
        -> [HTTPHeader]
    {
        let text = secret.reveal()
        let message = content(id, time, body)
        var keys = [SignatureScheme.key(of: text)]
        if let key = libraryKey(of: text), key != keys[0] { keys.append(key) }
        var signatures = keys.map { "v1,\(KeyedHash.base64(KeyedHash.code(key: $0, message)))" }
        if let url, text.hasPrefix("whsk_"), let seed = KeyedHash.bytes(base64: String(text.trimmingPrefix("whsk_"))),
            seed.count == seedBytes
        {
            signatures += ed25519Signatures("v2a", of: boundDigest(of: message, to: url), seeds: [seed])
        }
        return headers(id: id, time: time, signatures: signatures)
    }

    /// A `v1a` and a `v2a` signature (Ed25519) for each seed of 32 bytes.
    public static func headers(id: String, time: Int64, body: [UInt8], seeds: [[UInt8]], url: String) -> [HTTPHeader] {
        let message = content(id, time, body)
        let signatures =
            ed25519Signatures("v1a", of: message, seeds: seeds)
            + ed25519Signatures("v2a", of: boundDigest(of: message, to: url), seeds: seeds)
        return headers(id: id, time: time, signatures: signatures)
    }

    /// The key with which receivers verify the signatures of a seed of 32 bytes.
    public static func publicKey(seed: [UInt8]) -> String {
        "whpk_" + KeyedHash.base64(PrivateKey(ed25519: seed).rawPublicKey)
    }

    static func headers(id: String, time: Int64, signatures: [String]) -> [HTTPHeader] {
        [HTTPHeader("webhook-id", id), HTTPHeader("webhook-timestamp", String(time))]
            + (signatures.isEmpty ? [] : [HTTPHeader("webhook-signature", signatures.joined(separator: " "))])
    }

    /// The key as the official Python library reads it: base64 with an optional prefix and optional padding, in which
    /// other characters are skipped. Nil if the library rejects the secret.
    static func libraryKey(of secret: String) -> [UInt8]? {
        var digits = ""
        var padding = 0
        for scalar in secret.trimmingPrefix("whsec_").unicodeScalars {
            if scalar.isAlphanumeric || scalar == "+" || scalar == "/" {
                digits.unicodeScalars.append(scalar)
                padding = 0
            } else if scalar == "=", digits.utf8.count % 4 >= 2 {
                padding += 1
                if (digits.utf8.count + padding).isMultiple(of: 4) { break }
            }
        }
        let missing = (4 - digits.utf8.count % 4) % 4
        return missing == 3 ? nil : KeyedHash.bytes(base64: digits + String(repeating: "=", count: missing))
    }

    /// What `v2a` signs. The endpoint ID may not contain a dot, so it is the digest of the URL without its query.
    private static func boundDigest(of message: [UInt8], to url: String) -> [UInt8] {
        let endpointID = Hexadecimal.text(Digest.sha256(Array(url.prefix { $0 != "?" }.utf8)))
        return Digest.sha256(Array("\(endpointID).".utf8) + message)
    }

    private static func ed25519Signatures(_ version: String, of message: [UInt8], seeds: [[UInt8]]) -> [String] {
        seeds.compactMap { PrivateKey(ed25519: $0).signature(of: message) }.map { "\(version),\(KeyedHash.base64($0))" }
    }

    private static func content(_ id: String, _ time: Int64, _ body: [UInt8]) -> [UInt8] {
        Array("\(id).\(time).".utf8) + body
    }
}
