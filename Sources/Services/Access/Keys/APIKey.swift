import CPlatform
import Digests

/// `amas_<id>_<secret><checksum>`: a program's way in. The checksum refuses a typing error without a look at the state,
/// and lets scanners tell a key that was published from any other text.
struct APIKey {
    static let prefix = "amas_"
    private static let idLength = 16
    /// 256 bits.
    private static let secretLength = 43
    private static let checksumLength = 6

    /// Of the credential in the state.
    let id: String
    private let secret: String

    init() {
        id = Base62.random(length: Self.idLength)
        secret = Base62.random(length: Self.secretLength)
    }

    init?(_ text: Substring) {
        let body = text.dropLast(Self.checksumLength)
        let parts = body.dropFirst(Self.prefix.count).split(separator: "_", omittingEmptySubsequences: false)
        guard text.hasPrefix(Self.prefix), parts.count == 2, parts[0].utf8.count == Self.idLength,
            parts[1].utf8.count == Self.secretLength, Self.checksum(of: body) == text.suffix(Self.checksumLength)
        else { return nil }
        id = String(parts[0])
        secret = String(parts[1])
    }

    /// The whole key.
    var text: String {
        let body = "\(Self.prefix)\(id)_\(secret)"
        return body + Self.checksum(of: body[...])
    }

    /// What the state keeps: the secret is chance itself, so a fast digest is enough.
    var digest: [UInt8] { Digest.sha256(Array(secret.utf8)) }

    private static func checksum(of body: Substring) -> String {
        let bytes = Array(body.utf8)
        return Base62.text(of: amas_crc32c(0, bytes, bytes.count), length: checksumLength)
    }
}
