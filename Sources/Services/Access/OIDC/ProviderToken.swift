import FoundationEssentials

/// A token that says it is the identity provider's. What is in it counts once one of the provider's keys has signed it.
struct ProviderToken {
    private static let maximumBytes = 16 << 10
    /// Of access tokens (RFC 9068) and of ID tokens, which need not say it.
    private static let types: Set = ["jwt", "at+jwt", "application/at+jwt"]

    private struct Header: Decodable {
        var alg: String
        var kid: String?
        var typ: String?
        /// What the reader has to understand. Nothing is.
        var crit: [String]?
    }

    private struct Issuer: Decodable {
        var iss: String
    }

    private let token: CompactToken
    private let header: Header

    /// Nil for what is no token, or another's: that costs nobody a question to the provider.
    init?(_ text: Substring, from issuer: String) {
        guard let token = CompactToken(text, maximumBytes: Self.maximumBytes),
            let header = try? JSONDecoder().decode(Header.self, from: Data(token.header)), header.crit == nil,
            Self.types.contains(header.typ?.lowercased() ?? "jwt"),
            let named = try? JSONDecoder().decode(Issuer.self, from: Data(token.payload)), named.iss == issuer
        else { return nil }
        self.token = token
        self.header = header
    }

    /// Whether the key that it names is among these.
    func isKnown(among keys: [ProviderKey]) -> Bool { keys.contains { $0.id == header.kid } }

    /// What it says, if one of the keys has signed it: the one that it names, if it names one.
    func claims(signedWith keys: [ProviderKey]) -> ProviderClaims? {
        let isSigned = keys.contains { key in
            (header.kid == nil || header.kid == key.id)
                && key.hasSigned(token.signedBytes, token.signature, by: header.alg)
        }
        return isSigned ? ProviderClaims(token.payload) : nil
    }
}
