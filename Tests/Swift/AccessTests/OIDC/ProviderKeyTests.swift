import Crypto
import CryptoExtras
import Foundation
import Testing

@testable import Access

@Suite("Keys of the identity provider")
struct ProviderKeyTests {
    private let bytes = Array("what is signed".utf8)

    private func halves(_ point: Data) -> (x: String, y: String) {
        let bytes = [UInt8](point)
        return (Base64.urlText(bytes.prefix(bytes.count / 2)), Base64.urlText(bytes.suffix(bytes.count / 2)))
    }

    @Test("each checks the signatures that its kind makes, and no others")
    func kinds() throws {
        let rsa = try _RSA.Signing.PrivateKey(keySize: .bits2048)
        let (p256, p384, ed25519) = (
            P256.Signing.PrivateKey(), P384.Signing.PrivateKey(), Curve25519.Signing.PrivateKey()
        )
        func sign(_ digest: some Crypto.Digest, _ padding: _RSA.Signing.Padding) throws -> [UInt8] {
            [UInt8](try rsa.signature(for: digest, padding: padding).rawRepresentation)
        }
        let signatures: [String: [UInt8]] = [
            "RS256": try sign(SHA256.hash(data: bytes), .insecurePKCS1v1_5),
            "RS384": try sign(SHA384.hash(data: bytes), .insecurePKCS1v1_5),
            "RS512": try sign(SHA512.hash(data: bytes), .insecurePKCS1v1_5),
            "PS256": try sign(SHA256.hash(data: bytes), .PSS),
            "ES256": [UInt8](try p256.signature(for: bytes).rawRepresentation),
            "ES384": [UInt8](try p384.signature(for: bytes).rawRepresentation),
            "EdDSA": [UInt8](try ed25519.signature(for: bytes)),
        ]
        let numbers = try rsa.publicKey.getKeyPrimitives()
        let (n, e) = (Base64.urlText([UInt8](numbers.modulus)), Base64.urlText([UInt8](numbers.publicExponent)))
        let (near, far) = (halves(p256.publicKey.rawRepresentation), halves(p384.publicKey.rawRepresentation))
        let x = Base64.urlText([UInt8](ed25519.publicKey.rawRepresentation))
        let keys: [(JSONWebKey, Set<String>)] = [
            (JSONWebKey(kty: "RSA", n: n, e: e), ["RS256", "RS384", "RS512", "PS256"]),
            (JSONWebKey(kty: "RSA", alg: "RS256", n: n, e: e), ["RS256"]),
            (JSONWebKey(kty: "EC", crv: "P-256", x: near.x, y: near.y), ["ES256"]),
            (JSONWebKey(kty: "EC", crv: "P-384", x: far.x, y: far.y), ["ES384"]),
            (JSONWebKey(kty: "OKP", crv: "Ed25519", x: x), ["EdDSA"]),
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
    func others() throws {
        let small = try _RSA.Signing.PrivateKey(unsafeKeySize: .init(bitCount: 1024)).publicKey.getKeyPrimitives()
        let (n, e) = (Base64.urlText([UInt8](small.modulus)), Base64.urlText([UInt8](small.publicExponent)))
        for key in [
            JSONWebKey(), JSONWebKey(kty: "oct"), JSONWebKey(kty: "RSA", n: n, e: e), JSONWebKey(kty: "RSA"),
            JSONWebKey(kty: "EC", crv: "P-256", x: "AA", y: "AA"), JSONWebKey(kty: "OKP", crv: "Ed25519", x: "AA"),
        ] { #expect(ProviderKey(key) == nil) }
        let x = Base64.urlText([UInt8](Curve25519.Signing.PrivateKey().publicKey.rawRepresentation))
        #expect(ProviderKey(JSONWebKey(kty: "OKP", crv: "Ed25519", x: x)) != nil)
        #expect(ProviderKey(JSONWebKey(kty: "OKP", use: "enc", crv: "Ed25519", x: x)) == nil)
    }
}
