import Foundation
import TestSupport

@testable import Access

/// PyJWT, as an independent implementation of tokens and signatures. Signatures and points are in base64url.
enum SignatureOracle {
    struct Claims: Decodable {
        let iss: String
        let sub: String
    }

    struct SampleKeys: Decodable {
        let rsa: JSONWebKey
        /// A key of 1,024 bits.
        let weakRSA: JSONWebKey
        let p256: JSONWebKey
        let p384: JSONWebKey
        let ed25519: JSONWebKey
        /// The signature of the message for each algorithm name.
        let signatures: [String: String]
    }

    struct Exchange: Decodable {
        /// Whether PyJWT accepts our signature of each message.
        let accepted: [Bool]
        /// The public key for `signatures`.
        let point: String
        let signatures: [String]
    }

    static func hs256(_ message: String, secret: String) async throws -> String {
        try await call("hs256", [secret, message])
    }

    /// Throws unless a key of the JWK set has signed the token.
    static func verifiedClaims(of token: String, keySet: String) async throws -> Claims {
        try await call("verified_claims", [token, keySet])
    }

    static func sampleKeys(signing message: String) async throws -> SampleKeys {
        try await call("sample_keys", [message])
    }

    /// Verifies our ES256 signatures, and signs the same messages with a new key.
    static func exchange(messages: [String], signatures: [[UInt8]], point: [UInt8]) async throws -> Exchange {
        var arguments = [Base64.urlText(point)]
        for (message, signature) in zip(messages, signatures) { arguments += [message, Base64.urlText(signature)] }
        return try await call("exchange", arguments)
    }

    private static func call<Output: Decodable>(_ operation: String, _ arguments: [String]) async throws -> Output {
        let directory = try TemporaryFolder()
        defer { withExtendedLifetime(directory) {} }
        let file = directory.path + "/arguments.json"
        try JSONEncoder().encode(arguments).write(to: URL(fileURLWithPath: file))
        let output = try await PythonProgram.run("signature_oracle.py", [operation, file])
        return try JSONDecoder().decode(Output.self, from: Data(output.utf8))
    }
}
