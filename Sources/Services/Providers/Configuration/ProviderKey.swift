import AWS
import Digests
public import Egress

/// One key of a provider, with a number that may be shown, replicated and compared in its place.
public struct ProviderKey: Sendable, Hashable {
    let secret: Secret
    /// 64 bits of SHA-256 over a fixed label, the provider's id and address, and the key: equal on every node that has the key, and
    /// nothing from which the key could be found. A key that one address refuses may be right at another. Never 0.
    public let fingerprint: UInt64
    /// The credentials in `secret`, for a provider whose requests are signed.
    private(set) var aws: AWSCredentials?

    public init(_ secret: Secret, of provider: ProviderID, at baseURL: String) {
        self.secret = secret
        // The zero byte cannot be part of an id, so that no two pairs give the same bytes.
        let text = Array("amas provider key\0\(provider.text)\0\(baseURL)\0\(secret.reveal())".utf8)
        let first = Digest.sha256(text).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        fingerprint = max(1, first)
    }

    /// Returns nil if the text is not a key of the kind that the provider needs.
    init?(parsing secret: Secret, isAWS: Bool, of provider: ProviderID, at baseURL: String) {
        self.init(secret, of: provider, at: baseURL)
        if isAWS { aws = AWSCredentials(json: secret) }
        guard isAWS ? aws != nil : Self.fitsHeader(secret.reveal()) else { return nil }
    }

    func masked(in text: String) -> String { aws?.masked(in: text) ?? secret.masked(in: text) }

    private static func fitsHeader(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f }
    }
}
