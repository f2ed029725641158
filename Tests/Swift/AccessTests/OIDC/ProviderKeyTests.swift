import Testing

@testable import Access

@Suite("Keys of the identity provider")
struct ProviderKeyTests {
    private let message = "what is signed"

    @Test("each checks the signatures that its kind makes, and no others")
    func kinds() async throws {
        let bytes = Array(message.utf8)
        let sample = try await SignatureOracle.sampleKeys(signing: message)
        let signatures = sample.signatures.compactMapValues { Base64.bytes(urlText: $0.utf8) }
        #expect(signatures.count == 7)
        let (n, e) = (sample.rsa.n, sample.rsa.e)
        let keys: [(JSONWebKey, Set<String>)] = [
            (JSONWebKey(kty: "RSA", n: n, e: e), ["RS256", "RS384", "RS512", "PS256"]),
            (JSONWebKey(kty: "RSA", alg: "RS256", n: n, e: e), ["RS256"]),
            (JSONWebKey(kty: "EC", crv: "P-256", x: sample.p256.x, y: sample.p256.y), ["ES256"]),
            (JSONWebKey(kty: "EC", crv: "P-384", x: sample.p384.x, y: sample.p384.y), ["ES384"]),
            (JSONWebKey(kty: "OKP", crv: "Ed25519", x: sample.ed25519.x), ["EdDSA"]),
        ]
        for (webKey, own) in keys {
            let key = try #require(ProviderKey(webKey))
            for (algorithm, signature) in signatures {
                let isGood = key.hasSigned(bytes, signature, by: algorithm)
                #expect(isGood == own.contains(algorithm), "\(webKey.kty ?? "") \(algorithm)")
                #expect(!key.hasSigned(bytes + [0], signature, by: algorithm))
            }
        }
    }

    @Test("secrets, keys for encryption, weak and broken ones are none")
    func others() async throws {
        let sample = try await SignatureOracle.sampleKeys(signing: message)
        let n = try #require(sample.weakRSA.n)
        let e = try #require(sample.weakRSA.e)
        for key in [
            JSONWebKey(), JSONWebKey(kty: "oct"), JSONWebKey(kty: "RSA", n: n, e: e), JSONWebKey(kty: "RSA"),
            JSONWebKey(kty: "EC", crv: "P-256", x: "AA", y: "AA"), JSONWebKey(kty: "OKP", crv: "Ed25519", x: "AA"),
        ] { #expect(ProviderKey(key) == nil) }
        let x = sample.ed25519.x
        #expect(ProviderKey(JSONWebKey(kty: "OKP", crv: "Ed25519", x: x)) != nil)
        #expect(ProviderKey(JSONWebKey(kty: "OKP", use: "enc", crv: "Ed25519", x: x)) == nil)
    }
}
