import FoundationEssentials
import Testing

@testable import Access

@Suite("Signatures across releases")
struct SignatureTests {
    @Test("a token signed by release 088e496 verifies, and fails once changed")
    func releasedToken() throws {
        // From a discarded test cluster.
        let jwk =
            #"{"x":"ASw0Lg2gZt2iihjCaol5GGpAblsE6_XPISaGSeohXHk","y":"wgSbrsji5eYcrYNJ4IgvAENCe7BQU5c6VIpLWGn0Y2E"}"#
        let text = """
            eyJhbGciOiJFUzI1NiIsInR5cCI6ImF0K2p3dCIsImtpZCI6InNpZ25lci12Q2Y3czY4TUhhMVd1b3g2aExJMU5LIn0.eyJhdWQiOiJhbWF\
            zIiwiZXhwIjoxNzk4MjQ5MTkyLCJpYXQiOjE3OTgyNDgyOTIsImlzcyI6ImFtYXMiLCJqdGkiOiJ3Q2t2eXhUVktBdzRkdEs4R2ZkQ1h1Iiw\
            icmV2IjoyODE0NzQ5NzY3MTA2NjksInNpZCI6ImxvZ2luLWpFZnk0X3llQW1DdDExSm53Z3FudzdYTWdtYVNaOVlEOUY0aVZqb3ZOVHciLCJ\
            zdWIiOiJhZG1pbiJ9.-6ZpWzNkcVH0I60fUMkJ5nIekXZGvXZPyTclRtWrbRSxd_f4AMXV5KArAjberuApqM8xHgfutn45d0_OuPkirg
            """
        let key = try #require(VerificationKey(jwk: jwk))
        #expect(SignedToken(text[...], for: .access)?.claims(signedWith: key)?.user == "admin")
        let changed = try #require(SignedToken(text.replacing("-6Zp", with: "-6Zq")[...], for: .access))
        #expect(changed.claims(signedWith: key) == nil)
    }

    /// One signature in 128 has an integer with a leading zero byte, which DER and JWS encode differently.
    @Test("PyJWT accepts our signatures, and we accept its")
    func bothDirections() async throws {
        let ours = P256PrivateKey()
        let messages = (0..<1_500).map { "message \($0)" }
        let signatures: [[UInt8]] = messages.compactMap { ours.signature(of: Array($0.utf8)) }
        let theirs = try await SignatureOracle.exchange(messages: messages, signatures: signatures, point: ours.point)
        try #require(theirs.accepted.count == messages.count && theirs.signatures.count == messages.count)
        let point = try #require(Base64.bytes(urlText: theirs.point.utf8))
        let theirsInOurs = try #require(VerificationKey(curve: .p256, point: point))
        for (number, message) in messages.enumerated() {
            #expect(theirs.accepted[number])
            let other = try #require(Base64.bytes(urlText: theirs.signatures[number].utf8))
            #expect(theirsInOurs.verifies(other, of: Array(message.utf8), algorithm: .es256))
        }
    }

    @Test("points off the curve, trivial exponents and zero signatures are refused")
    func degenerate() throws {
        var point = P256PrivateKey().point
        let key = try #require(VerificationKey(curve: .p256, point: point))
        #expect(!key.verifies([UInt8](repeating: 0, count: 64), of: [1], algorithm: .es256))
        point[63] ^= 1
        #expect(VerificationKey(curve: .p256, point: point) == nil)
        #expect(VerificationKey(curve: .p256, point: []) == nil)
        let modulus = [UInt8](repeating: 0xC5, count: 256)
        #expect(VerificationKey(modulus: modulus, exponent: [1, 0, 1]) != nil)
        for exponent: [UInt8] in [[], [0], [1], [0, 1], [2]] {
            #expect(VerificationKey(modulus: modulus, exponent: exponent) == nil)
        }
    }
}
