import Foundation
import LoopbackServer
import Testing

@testable import Access

@Suite("Tokens of the identity provider")
struct ProviderTokenTests {
    private let log: TestLog
    private let provider: StandInProvider

    init() throws {
        log = try TestLog()
        provider = try StandInProvider(log)
    }

    /// A node that knows the provider's keys.
    private func node() async throws -> AccessControl {
        let client = try provider.client()
        await client.read()?.value
        return await AccessControl.node(of: log, identityProvider: client)
    }

    @Test("a token that is made out to this cluster opens it, for as long as it is good, with the roles of its groups")
    func good() async throws {
        let node = try await node()
        let token = try provider.token()
        let caller = try node.caller(with: token)
        #expect(caller.name == "oidc:alice-1" && caller.permissions == Role.clusterAdmin.permissions)
        #expect(caller.credential == .identityProvider && node.current(caller) == caller)
        #expect(provider.readings == 1)
        try log.pass(seconds: 361)
        #expect(node.result(of: token) == .failure(.expired))
    }

    struct Forgery: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var forge: @Sendable (StandInProvider) async throws -> String

        init(_ name: String, _ forge: @escaping @Sendable (StandInProvider) async throws -> String) {
            testDescription = name
            self.forge = forge
        }

        /// With a part of the payload replaced, under a right signature.
        static func claiming(_ name: String, _ old: String, _ new: String) -> Forgery {
            Forgery(name) { provider in
                let payload = provider.payload()
                #expect(payload.contains(old))
                return try provider.token(payload: payload.replacing(old, with: new))
            }
        }

        static func heading(_ name: String, _ old: String, _ new: String) -> Forgery {
            Forgery(name) { try $0.token(header: $0.header.replacing(old, with: new)) }
        }

        static let all: [Forgery] = [
            heading("no algorithm", "ES256", "none"), heading("another algorithm", "ES256", "RS256"),
            Forgery("HS256 with the public key as its secret") { provider in
                let text =
                    Base64.urlText(provider.header.replacing("ES256", with: "HS256").utf8) + "."
                    + Base64.urlText(provider.payload().utf8)
                let code = try await SignatureOracle.hs256(text, secret: provider.key.jwk)
                return text + "." + code
            },
            Forgery("somebody's key under the provider's name") { try $0.token(by: SigningKey(madeAt: 0)) },
            Forgery("no signature") { provider in
                try provider.token().split(separator: ".").dropLast().joined(separator: ".") + "."
            },
            heading("something that readers must understand", "{", #"{"crit":["b64"],"#),
            heading("a message about a logout", "JWT", "logout+jwt"),
            claiming("another audience", #""aud":"amas""#, #""aud":["other"]"#),
            claiming("no audience", #""aud":"amas""#, #""aud":null"#),
            claiming("another issuer", #""iss":"http"#, #""iss":"https"#),
            claiming("nobody", "alice-1", ""), claiming("valid for ever", #""exp":"#, #""exp":9"#),
            claiming("valid until the end of numbers", #""exp":"#, #""exp":1e300,"x":"#),
            claiming("made in the future", #""iat":1"#, #""iat":2"#),
            claiming("not yet good", #""sub""#, #""nbf":9000000000,"sub""#),
        ]
    }

    @Test("an access token may have the configured audience in place of the client ID")
    func audience() async throws {
        let client = try provider.client { $0.audience = "amas-api" }
        await client.read()?.value
        let node = await AccessControl.node(of: log, identityProvider: client)
        func token(for audience: String) throws -> String {
            try provider.token(payload: provider.payload().replacing(#""aud":"amas""#, with: #""aud":"\#(audience)""#))
        }
        for audience in ["amas", "amas-api"] {
            #expect(try node.caller(with: token(for: audience)).name == "oidc:alice-1")
        }
        #expect(node.result(of: try token(for: "account")) == .failure(.invalid))
    }

    @Test("forged tokens open nothing", arguments: Forgery.all)
    func forgeries(_ forgery: Forgery) async throws {
        let node = try await node()
        #expect(try node.caller(with: provider.token()).name == "oidc:alice-1")
        let forged = try await forgery.forge(provider)
        #expect(node.result(of: forged) == .failure(.invalid))
    }

    @Test("a new key is learned when a token names it; keys that never were cost the provider a question a minute")
    func rotation() async throws {
        let node = try await node()
        let next = SigningKey(madeAt: 0)
        provider.say { $0.keys.append(next.jwk) }
        func token(named id: String) throws -> String {
            try provider.token(header: provider.header.replacing(provider.key.id, with: id), by: next)
        }
        for _ in 0..<100 { #expect(node.result(of: try token(named: "none")) == .failure(.invalid)) }
        #expect(provider.readings == 1)
        try log.pass(seconds: 60)
        #expect(node.result(of: try token(named: next.id)) == .failure(.unavailable))
        #expect(await eventually { (try? node.caller(with: token(named: next.id))) != nil })
        for _ in 0..<100 { #expect(node.result(of: try token(named: "none")) == .failure(.invalid)) }
        #expect(provider.readings == 2)
    }

    @Test("while the provider is away its tokens are good, also after a restart, but not for days")
    func outage() async throws {
        let file = provider.newFile()
        let before = try provider.client(file: file)
        await before.read()?.value
        #expect(await eventually { FileManager.default.fileExists(atPath: file) })
        provider.say { $0.isAway = true }
        let node = await AccessControl.node(of: log, identityProvider: try provider.client(file: file))
        #expect(try node.caller(with: provider.token()).name == "oidc:alice-1")
        try log.pass(seconds: 48 * 60 * 60)
        #expect(node.result(of: try provider.token()) == .failure(.unavailable))
    }

    @Test("a server that says it is another issuer is not believed")
    func otherIssuer() async throws {
        provider.say { $0.issuer = "https://accounts.example.org" }
        #expect(try await node().result(of: provider.token()) == .failure(.unavailable))
    }
}
