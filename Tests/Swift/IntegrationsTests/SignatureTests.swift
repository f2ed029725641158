import COpenSSL
import Digests
import Egress
import FoundationEssentials
import Integrations
import JSON
import Testing
import TextEncoding

/// The vendors' samples, which are not part of the repository.
enum VendorSamples {
    static let directory: String = "../shared/data/platforms"
    static let isPresent: Bool = FileManager.default.fileExists(atPath: directory)

    static func json(_ path: String) throws -> JSONValue {
        try #require(FileManager.default.contents(atPath: "\(directory)/\(path)").flatMap { JSONValue.read(Array($0)) })
    }
}

@Suite struct SignatureTests {
    @Test(arguments: IntegrationPlatform.allCases)
    func onlyTheSecretAuthenticates(_ platform: IntegrationPlatform) {
        let integration = Integration(platform)
        func isRejected(_ webhook: Webhook, _ account: Account = integration.account) -> Bool {
            platform.connector.receive(webhook, for: account).isUnauthorized
        }
        #expect(!isRejected(integration.webhook("{}")))
        #expect(isRejected(integration.webhook("{}", key: "another")))
        #expect(isRejected(Webhook(headers: [], body: Array("{}".utf8), now: now)))
        for credentials in [[:], ["webhook_secret": ""]] {
            #expect(
                isRejected(integration.webhook("{}", key: ""), Integration(platform, credentials: credentials).account))
        }
        var changed = integration.webhook("{}")
        changed.body.append(32)
        #expect(isRejected(changed) == (platform != .salesforce))
        #expect(platform.connector.receive(integration.webhook("{"), for: integration.account).isMalformed)
    }

    @Test(arguments: [IntegrationPlatform.slack, .n8n], [now - 301, now - 300, now + 300, now + 301, .min, .max])
    func timestampsExpire(_ platform: IntegrationPlatform, _ time: Int64) {
        let integration = Integration(platform)
        let reception = platform.connector.receive(integration.webhook("{}", time: time), for: integration.account)
        #expect(reception.isUnauthorized == !(now - 300...now + 300).contains(time))
    }

    @Test(
        .enabled(if: VendorSamples.isPresent, "the vendors' samples are not in ../shared"),
        arguments: [IntegrationPlatform.github, .slack, .jira, .n8n])
    func vendorVectors(_ platform: IntegrationPlatform) throws {
        let vector = try VendorSamples.json("\(platform.rawValue)/signature.json")
        let headers = (vector.objectValue ?? [:]).map { HTTPHeader($0, $1.stringValue ?? "") }
        let time = Int64(headers["webhook-timestamp"] ?? headers["X-Slack-Request-Timestamp"] ?? "") ?? now
        let webhook = Webhook(headers: headers, body: Array(vector.string("body").utf8), now: time)
        let account = Integration(platform, credentials: ["webhook_secret": vector.string("secret")]).account
        #expect(!platform.connector.receive(webhook, for: account).isUnauthorized)
        guard platform == .n8n else { return }
        let signed = StandardWebhook.headers(
            id: vector.string("webhook-id"), time: time, body: webhook.body, secret: Secret(vector.string("secret")))
        #expect(signed["webhook-signature"] == headers["webhook-signature"])
    }

    @Test func ed25519SignaturesVerifyWithThePublishedKeys() throws {
        // RFC 8032, section 7.1, test 1.
        let seed = try #require(Hexadecimal.bytes("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"))
        let known = try #require(Hexadecimal.bytes("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"))
        #expect(StandardWebhook.publicKey(seed: seed) == "whpk_" + KeyedHash.base64(known))
        let seeds = [seed, [UInt8](repeating: 7, count: 32)]
        let headers = StandardWebhook.headers(
            id: "m1", time: 5, body: Array("{}".utf8), seeds: seeds, url: "https://a.test/")
        let signatures = try #require(headers["webhook-signature"]).split(separator: " ")
        #expect(signatures.map { $0.prefix(4) } == ["v1a,", "v1a,", "v2a,", "v2a,"])
        for (seed, text) in zip(seeds, signatures) {
            let raw = try #require(KeyedHash.bytes(base64: String(StandardWebhook.publicKey(seed: seed).dropFirst(5))))
            let key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, raw, raw.count)
            defer { EVP_PKEY_free(key) }
            #expect(verifies(String(text.dropFirst(4)), of: "m1.5.{}", key: key, digest: nil))
        }
    }

    @Test func webTokensVerifyWithTheRSAKey() throws {
        let (context, output) = (EVP_PKEY_CTX_new_id(EVP_PKEY_RSA, nil), BIO_new(BIO_s_mem()))
        var key: OpaquePointer?
        defer {
            EVP_PKEY_free(key)
            EVP_PKEY_CTX_free(context)
            BIO_free(output)
        }
        try #require(EVP_PKEY_keygen_init(context) == 1 && EVP_PKEY_keygen(context, &key) == 1)
        PEM_write_bio_PrivateKey_traditional(output, key, nil, nil, 0, nil, nil)
        var buffer = [UInt8](repeating: 0, count: 8_192)
        let count = Int(BIO_read(output, &buffer, 8_192))
        let pem = String(decoding: buffer.prefix(count), as: UTF8.self)
        func claims(_ token: Substring) -> JSONValue? {
            let parts = token.split(separator: ".")
            let padded = parts.map {
                $0.replacing("-", with: "+").replacing("_", with: "/")
                    + String(repeating: "=", count: (4 - $0.count % 4) % 4)
            }
            #expect(verifies(String(padded[2]), of: "\(parts[0]).\(parts[1])", key: key, digest: EVP_sha256()))
            return KeyedHash.bytes(base64: String(padded[1])).flatMap(JSONValue.read)
        }

        let app = Integration(
            .github, ["repositories": ["acme/*"], "app_id": 12, "installation_id": 34],
            credentials: ["private_key": pem])
        #expect(app.connector.problems(with: app.account) == [])
        let request = try app.tokenRequest()
        #expect(request.url == "https://api.github.com/app/installations/34/access_tokens")
        let bearer = try #require(request.headers["Authorization"]).dropFirst(7)
        #expect(claims(bearer) == ["iss": "12", "iat": .integer(now - 60), "exp": .integer(now + 540)])
        #expect(request.grant(reply(["token": "t"]))?.accessToken == Secret("t"))

        let salesforce = Integration(
            .salesforce, ["username": "u@acme.test"], credentials: ["private_key": pem, "client_id": "c"])
        let form = String(decoding: try salesforce.tokenRequest().body, as: UTF8.self)
        #expect(
            claims(try #require(form.split(separator: "assertion=").last))
                == [
                    "iss": "c", "sub": "u@acme.test", "aud": "https://login.salesforce.com", "exp": .integer(now + 180),
                ])
    }

    private func verifies(_ base64: String, of text: String, key: OpaquePointer?, digest: OpaquePointer?) -> Bool {
        let (context, signature, message) = (EVP_MD_CTX_new(), KeyedHash.bytes(base64: base64) ?? [], Array(text.utf8))
        defer { EVP_MD_CTX_free(context) }
        return EVP_DigestVerifyInit(context, nil, digest, nil, key) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }
}
