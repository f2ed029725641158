import Digests
import Egress
import JSON
import TextEncoding

extension Webhook {
    static let noSecret: String = "the integration has no webhook_secret"
    /// Decoding can leave little of a secret that was not meant as base64, and a short key could be guessed.
    private static let shortestDecodedKeyBytes = 16

    /// Why the request does not carry a valid signature of the platform; nil if it does.
    func signatureFault(_ platform: IntegrationPlatform, _ account: Account) -> String? {
        guard let secret = account["webhook_secret"]?.reveal(), let scheme = platform.signatureScheme else {
            return Self.noSecret
        }
        if let name = scheme.neededHeaders.first(where: { headers[$0] == nil }) { return "missing header \(name)" }
        let time = scheme.timeHeader.flatMap { headers[$0] }
        if let time, abs(Double(Int64(time) ?? .min) - Double(now)) > SignatureScheme.toleranceSeconds {
            return "the request's timestamp is more than 5 minutes from the current time"
        }
        let identifier = scheme.identifierHeader.flatMap { headers[$0] }
        let preamble = scheme.preamble(identifier: identifier ?? "", time: time ?? "")
        // The other platforms use a secret as it is, whatever its prefix.
        let key = scheme.content == .identifierTimeBody ? SignatureScheme.key(of: secret) : Array(secret.utf8)
        var keys = [key]
        if scheme.content == .identifierTimeBody, let decoded = StandardWebhook.libraryKey(of: secret), decoded != key,
            decoded.count >= Self.shortestDecodedKeyBytes
        {
            keys.append(decoded)
        }
        let expected = keys.map { KeyedHash.code(key: $0, preamble.isEmpty ? body : preamble + body) }
        let offered = (headers[scheme.header] ?? "").split(separator: " ").compactMap { scheme.code(in: String($0)) }
        return offered.contains { code in expected.contains { KeyedHash.areEqual(code, $0) } }
            ? nil : "invalid signature"
    }

    /// Why a token is not the webhook secret; nil if it is. Digests are compared, so the length stays hidden.
    static func tokenFault(_ token: String?, _ account: Account) -> String? {
        guard let secret = account["webhook_secret"] else { return noSecret }
        guard let token else { return "missing token" }
        return KeyedHash.areEqual(Digest.sha256(Array(token.utf8)), Digest.sha256(Array(secret.reveal().utf8)))
            ? nil : "invalid token"
    }

    /// The de-duplication key of a delivery id.
    static func key(id: String) -> String {
        "id:" + (id.utf8.count <= 128 ? id : Hexadecimal.text(Digest.sha256(Array(id.utf8))))
    }

    /// The de-duplication key of the body.
    var bodyKey: String { "body:" + Hexadecimal.text(Digest.sha256(body)) }

    /// For a platform that signs only the body: a replay can change the id, but not the digest.
    func keys(id: String?) -> [String] { (id.flatMap { $0.isEmpty ? nil : [Self.key(id: $0)] } ?? []) + [bodyKey] }
}
