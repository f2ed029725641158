import FoundationEssentials

/// A JSON Web Token as the nodes of a cluster make them for each other: ES256, in compact form (RFC 7515 §7.1).
///
/// There is one way to write a token, and nothing else is read. So the algorithm is never the token's choice, a key or
/// an address of one that it brings along is not looked at, and there is no claim that two readers could understand
/// differently.
struct SignedToken {
    private static let maximumBytes = 4_096
    private static let keyIDBytes = 1...128

    let keyID: String
    private let token: CompactToken

    /// Nil for what no node can have written for this purpose, whoever signed it.
    init?(_ text: Substring, for purpose: TokenPurpose) {
        guard let token = CompactToken(text, maximumBytes: Self.maximumBytes),
            let keyID = Self.keyID(in: token.header, for: purpose)
        else { return nil }
        self.token = token
        self.keyID = keyID
    }

    /// What it says, if the key has signed it.
    func claims(signedWith key: VerificationKey) -> TokenClaims? {
        guard token.isSigned(by: key),
            let claims = try? JSONDecoder().decode(TokenClaims.self, from: Data(token.payload)),
            Self.payload(of: claims) == token.payload
        else { return nil }
        return claims
    }

    /// Nil if there is no memory for the signature.
    static func text(of claims: TokenClaims, for purpose: TokenPurpose, signedWith key: SigningKey) -> String? {
        payload(of: claims).flatMap { key.signed($0, header: header(key.id, purpose)) }
    }

    private static func header(_ keyID: String, _ purpose: TokenPurpose) -> String {
        #"{"alg":"ES256","typ":"\#(purpose.rawValue)","kid":"\#(keyID)"}"#
    }

    private static func keyID(in header: [UInt8], for purpose: TokenPurpose) -> String? {
        let start = Self.header("", purpose).utf8.count - 2
        let keyID = header.dropFirst(start).dropLast(2)
        let isSound =
            keyIDBytes.contains(keyID.count)
            && keyID.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "."), UInt8(ascii: "-"):
                    true
                default: false
                }
            }
        let text = String(decoding: keyID, as: UTF8.self)
        return isSound && Self.header(text, purpose).utf8.elementsEqual(header) ? text : nil
    }

    private static func payload(of claims: TokenClaims) -> [UInt8]? {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(claims)).map { [UInt8]($0) }
    }
}
