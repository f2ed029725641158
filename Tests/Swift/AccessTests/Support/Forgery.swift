import ClusterState
import FoundationEssentials
import SwiftProtobuf
import Testing

@testable import Access

/// What whoever forges a token has: a good one of olga's, and even a key that the cluster trusts, so that it is the
/// content that is refused.
struct Forger {
    let trusted = SigningKey(madeAt: 0)
    let stranger = SigningKey(madeAt: 0)
    let good: String
    let payload: String
    let claims: TokenClaims

    init(_ good: String, _ log: TestLog) throws {
        self.good = good
        let parts = good.utf8.split(separator: UInt8(ascii: "."))
        let bytes = try #require(Base64.bytes(urlText: parts[1]))
        payload = String(decoding: bytes, as: UTF8.self)
        claims = try JSONDecoder().decode(TokenClaims.self, from: Data(bytes))
        let key = trusted
        try log.apply(
            .credentialPut(
                .with {
                    $0.id = key.id
                    $0.spec.signingKey.jwk = key.jwk
                }))
    }

    var header: String { #"{"alg":"ES256","typ":"at+jwt","kid":"\#(trusted.id)"}"# }

    /// The header with one more member.
    func header(with member: String) -> String { "\(header.dropLast()),\(member)}" }

    /// Any header and payload, under a right signature.
    func signed(header: String? = nil, payload: String? = nil, with key: SigningKey? = nil) throws -> String {
        let text = Base64.urlText((header ?? self.header).utf8) + "." + Base64.urlText((payload ?? self.payload).utf8)
        return text + "." + Base64.urlText(try #require((key ?? trusted).signature(of: Array(text.utf8))))
    }

    /// Other claims, written as a node would.
    func claiming(_ change: (inout TokenClaims) -> Void) throws -> String {
        var claims = claims
        change(&claims)
        return try #require(SignedToken.text(of: claims, for: .access, signedWith: trusted))
    }
}

/// A way to forge a token.
struct Forgery: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let forge: @Sendable (Forger) async throws -> String

    init(_ name: String, _ forge: @escaping @Sendable (Forger) async throws -> String) {
        testDescription = name
        self.forge = forge
    }

    static let all: [Forgery] = signatures + keyNames + headers + missingClaims + payloads + times

    private static let signatures: [Forgery] = [
        Forgery("no algorithm, no signature") { forger in
            Base64.urlText(#"{"alg":"none","typ":"at+jwt"}"#.utf8) + "." + Base64.urlText(forger.payload.utf8) + "."
        },
        Forgery("no algorithm, a right signature") { forger in
            try forger.signed(header: forger.header.replacing("ES256", with: "none"))
        },
        Forgery("HS256 with the public key as its secret") { forger in
            let header = forger.header.replacing("ES256", with: "HS256")
            let text = Base64.urlText(header.utf8) + "." + Base64.urlText(forger.payload.utf8)
            let code = try await SignatureOracle.hs256(text, secret: forger.trusted.jwk)
            return text + "." + code
        },
        Forgery("somebody's key under a trusted name") { forger in try forger.signed(with: forger.stranger) },
        Forgery("a shorter signature") { forger in String(forger.good.dropLast(4)) },
        Forgery("an empty signature") { forger in
            forger.good.split(separator: ".").dropLast().joined(separator: ".") + "."
        },
        Forgery("a signature with padding") { forger in forger.good + "==" },
        Forgery("another payload under the old signature") { forger in
            let parts = forger.good.split(separator: ".")
            return "\(parts[0]).\(Base64.urlText(forger.payload.replacing("olga", with: "root").utf8)).\(parts[2])"
        },
        Forgery("a fourth part") { forger in forger.good + ".e30" },
    ]

    private static let keyNames: [Forgery] = [
        "", "../../etc/passwd", "x' OR '1'='1", "signer-unknown", "olga", String(repeating: "k", count: 129),
    ].map { name in
        Forgery("a key called '\(name.prefix(20))'") { forger in
            try forger.signed(header: forger.header.replacing(forger.trusted.id, with: name))
        }
    }

    private static let headers: [Forgery] = [
        Forgery("a key that it brings along") { forger in
            try forger.signed(header: forger.header(with: #""jwk":\#(forger.stranger.jwk)"#), with: forger.stranger)
        },
        Forgery("the address of a key") { forger in
            try forger.signed(header: forger.header(with: #""jku":"https://example.org/keys""#))
        },
        Forgery("a number that no integer holds") { forger in
            try forger.signed(header: forger.header(with: #""x":1e300"#))
        },
        Forgery("a token for something else") { forger in
            try forger.signed(header: forger.header.replacing("at+jwt", with: "JWT"))
        },
        Forgery("a ticket") { forger in
            try #require(SignedToken.text(of: forger.claims, for: .ticket, signedWith: forger.trusted))
        },
    ]

    private static let missingClaims: [Forgery] = ["iss", "aud", "sub", "sid", "jti", "iat", "exp"].map { claim in
        Forgery("no claim '\(claim)'") { forger in
            try forger.signed(payload: forger.payload.replacing("\"\(claim)\"", with: "\"no\""))
        }
    }

    private static let payloads: [Forgery] = [
        Forgery("a claim twice") { forger in
            try forger.signed(payload: #"{"sub":"root",\#(forger.payload.dropFirst())"#)
        },
        Forgery("a claim that no node writes") { forger in
            try forger.signed(payload: #"{"admin":true,\#(forger.payload.dropFirst())"#)
        },
        Forgery("another audience") { forger in try forger.claiming { $0.audience = "another cluster" } },
        Forgery("another issuer") { forger in try forger.claiming { $0.issuer = "https://example.org" } },
        Forgery("another user with olga's login") { forger in try forger.claiming { $0.user = "root" } },
        Forgery("a login that never was") { forger in try forger.claiming { $0.credential = "login-none" } },
    ]

    private static let times: [Forgery] = [
        Forgery("not yet valid") { forger in
            try forger.claiming {
                $0.issuedAt += 100
                $0.expiresAt += 100
            }
        },
        Forgery("valid for years") { forger in try forger.claiming { $0.expiresAt += 100_000_000 } },
        Forgery("valid until the end of numbers") { forger in try forger.claiming { $0.expiresAt = .max } },
        Forgery("over before it began") { forger in try forger.claiming { $0.expiresAt = $0.issuedAt - 1 } },
    ]
}
