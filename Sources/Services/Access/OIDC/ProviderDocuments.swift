import FoundationEssentials

/// What the identity provider publishes about itself, as it is kept for when the provider cannot be asked.
struct ProviderDocuments: Codable, Sendable {
    /// OpenID Connect Discovery 1.0 §3.
    struct Metadata: Codable, Sendable {
        var issuer: String
        var authorizationEndpoint: String
        var tokenEndpoint: String
        var keySetURL: String
        var clientAuthentication: [String]?

        private enum CodingKeys: String, CodingKey {
            case issuer
            case authorizationEndpoint = "authorization_endpoint"
            case tokenEndpoint = "token_endpoint"
            case keySetURL = "jwks_uri"
            case clientAuthentication = "token_endpoint_auth_methods_supported"
        }
    }

    /// RFC 7517 §5.
    struct KeySet: Codable, Sendable {
        private static let limit = 100

        var keys: [JSONWebKey]

        /// Those that are of use here.
        var usable: [ProviderKey] { keys.prefix(Self.limit).compactMap(ProviderKey.init) }
    }

    var metadata: Metadata
    var keySet: KeySet
    /// Microseconds since 1970.
    var readAt: UInt64
}

extension ProviderDocuments {
    /// Nil for a file that is not there, or is of another provider. Blocks on the disk.
    init?(file: String, issuer: String) {
        guard let data = try? Data(contentsOf: URL(fileURLWithPath: file)),
            let known = try? JSONDecoder().decode(ProviderDocuments.self, from: data), known.metadata.issuer == issuer
        else { return nil }
        self = known
    }

    /// Blocks on the disk.
    func write(to file: String) throws {
        try JSONEncoder().encode(self).write(to: URL(fileURLWithPath: file), options: .atomic)
    }
}
