import ClusterState
import Foundation
import Testing

@testable import Access

@Suite("Coming back from the identity provider")
struct ProviderLoginTests {
    private let log: TestLog
    private let provider: StandInProvider
    private let here: AccessControl
    private let there: AccessControl

    init() async throws {
        log = try TestLog()
        provider = try StandInProvider(log)
        here = await AccessControl.node(1, of: log, identityProvider: try provider.client())
        there = await AccessControl.node(2, of: log, identityProvider: try provider.client())
    }

    /// What the address has under a name.
    private func value(_ name: String, in url: String) throws -> String {
        let items = try #require(URLComponents(string: url)?.queryItems)
        return try #require(items.first { $0.name == name }?.value)
    }

    private func answer(to login: ProviderLogin, issuer: String? = nil) throws -> ProviderAnswer {
        ProviderAnswer(code: "a code", state: try value("state", in: login.url), issuer: issuer)
    }

    /// The provider will vouch for alice, in this login.
    private func vouch(for login: ProviderLogin, _ change: (String) -> String = { $0 }) throws {
        let payload = change(provider.payload(nonce: try value("nonce", in: login.url)))
        let token = try provider.token(payload: payload)
        provider.say { $0.idToken = token }
    }

    @Test("a login that one node has begun any node ends, once, and the user is the same each time")
    func anyNode() async throws {
        for _ in 0..<2 {
            let login = try await here.beginProviderLogin()
            #expect(login.url.hasPrefix(provider.issuer + "/login?") && here.providerRedirectsToTLS)
            #expect(try value("code_challenge_method", in: login.url) == "S256")
            try vouch(for: login)
            let answer = try answer(to: login, issuer: provider.issuer)
            let tokens = try await there.finishProviderLogin(answer, ticket: login.ticket, from: home)
            #expect(tokens.user.name == "alice" && tokens.user.record.spec.roles == ["cluster_admin"])
            #expect(try here.caller(with: tokens.accessToken).name == "alice")
            // This provider would take the code again.
            for node in [here, there] {
                #expect(
                    await failure { try await node.finishProviderLogin(answer, ticket: login.ticket, from: home) }
                        == .refused(.invalid))
            }
        }
        #expect(log.state.users(tenant: "default").count == 1)
    }

    @Test("an answer to another login, of another provider, or too late is refused")
    func otherAnswers() async throws {
        let (own, other) = (try await here.beginProviderLogin(), try await here.beginProviderLogin())
        try vouch(for: own)
        func finish(_ answer: ProviderAnswer, _ ticket: String) async -> AccessFailure? {
            await failure { try await here.finishProviderLogin(answer, ticket: ticket, from: home) }
        }
        let answers = (own: try answer(to: own), other: try answer(to: other))
        let foreign = try answer(to: own, issuer: "https://evil.example")
        #expect(await finish(answers.own, other.ticket) == .refused(.invalid))
        #expect(await finish(answers.own, "") == .refused(.invalid))
        #expect(await finish(foreign, own.ticket) == .refused(.invalid))
        #expect(await finish(answers.other, other.ticket) == .refused(.invalid), "the nonce is another's")
        try log.pass(seconds: 631)
        #expect(await finish(answers.own, own.ticket) == .refused(.expired))
        #expect(!log.state.hasUsers)
    }

    @Test(
        "an ID token that is not for this login, or not for this cluster alone, vouches for nobody",
        arguments: [
            (#""nonce":""#, #""nonce":"x"#), (#""aud":"amas""#, #""aud":["amas","other"]"#),
            (#""aud":"amas""#, #""aud":"amas","azp":"other""#), (#""aud":"amas""#, #""aud":"other""#),
        ])
    func otherTokens(old: String, new: String) async throws {
        let login = try await here.beginProviderLogin()
        try vouch(for: login) { $0.replacing(old, with: new) }
        let answer = try answer(to: login)
        #expect(
            await failure { try await here.finishProviderLogin(answer, ticket: login.ticket, from: home) }
                == .refused(.invalid))
    }

    @Test(
        "a token whose groups overflowed leaves the roles alone, and one without groups takes them",
        arguments: [#""_claim_names":{"groups":"src1"}"#, #""hasgroups":true"#])
    func overflow(mark: String) async throws {
        let node = await AccessControl.node(3, of: log, identityProvider: try provider.client { $0.rolesClaim = "groups" })
        func roles(with claim: String) async throws -> [String] {
            let login = try await node.beginProviderLogin()
            try vouch(for: login) { $0.replacing(#""sub""#, with: claim + #","sub""#) }
            return try await node.finishProviderLogin(try answer(to: login), ticket: login.ticket, from: home)
                .user.record.spec.roles
        }
        #expect(try await roles(with: #""groups":["ops"]"#) == ["cluster_admin"])
        #expect(try await roles(with: mark) == ["cluster_admin"])
        #expect(try await roles(with: #""other":1"#) == [])
    }

    @Test("who was removed here is out for good, with the provider's own tokens and with a new login")
    func removed() async throws {
        func logIn() async throws -> TokenPair {
            let login = try await here.beginProviderLogin()
            try vouch(for: login)
            return try await here.finishProviderLogin(try answer(to: login), ticket: login.ticket, from: home)
        }
        _ = try await logIn()
        let token = try provider.token()
        try await here.removeUser("alice", by: .root, act: .test("user.delete"))
        #expect(here.result(of: token) == .failure(.invalid))
        #expect(await failure { try await logIn() } == .refused(.invalid))
        #expect(log.state.users(tenant: "default").isEmpty)
    }

    @Test("who is disabled here is out, with the provider's own tokens too")
    func disabled() async throws {
        let login = try await here.beginProviderLogin()
        try vouch(for: login)
        let answer = try answer(to: login)
        _ = try await here.finishProviderLogin(answer, ticket: login.ticket, from: home)
        let token = try provider.token()
        let caller = try here.caller(with: token)
        #expect(caller.name == "alice" && caller.credential == .identityProvider && here.current(caller) == caller)
        try await here.change("alice") { $0.isDisabled = true }
        #expect(here.current(caller) == nil && here.result(of: token) == .failure(.invalid))
    }
}
