/// The supported JSON Web Signature algorithms (RFC 7518 §3.1, RFC 8037).
enum SignatureAlgorithm: String {
    case rs256 = "RS256"
    case rs384 = "RS384"
    case rs512 = "RS512"
    case ps256 = "PS256"
    case es256 = "ES256"
    case es384 = "ES384"
    case edDSA = "EdDSA"

    /// OpenSSL's name for the digest. Ed25519 takes the message itself.
    var digest: String? {
        switch self {
        case .rs256, .ps256, .es256: "SHA256"
        case .rs384, .es384: "SHA384"
        case .rs512: "SHA512"
        case .edDSA: nil
        }
    }
}
