import ClusterState
import Testing

@testable import Access

@Suite("Refresh tokens")
struct RefreshTests {
    private let log: TestLog
    private let here: AccessControl
    private let there: AccessControl

    init() async throws {
        log = try TestLog()
        here = await AccessControl.node(1, of: log)
        there = await AccessControl.node(2, of: log)
        try await here.add("olga", .user)
    }

    private func refresh(_ tokens: TokenPair, at node: AccessControl? = nil) async throws -> TokenPair {
        try await (node ?? there).refresh(tokens.refreshToken, from: home)
    }

    private func isOpen(_ tokens: TokenPair) -> Bool { (try? here.caller(with: tokens.accessToken)) != nil }

    @Test("each gives the next, on any node")
    func rotation() async throws {
        var tokens = try await here.logIn("olga")
        for node in [there, here, there] {
            let next = try await refresh(tokens, at: node)
            #expect(next.refreshToken != tokens.refreshToken && isOpen(next) && isOpen(tokens))
            tokens = next
            try log.pass(seconds: 60)
        }
    }

    @Test("whoever has lost the answer, and two who ask at once, get the same next token")
    func repetition() async throws {
        let tokens = try await here.logIn("olga")
        async let first = refresh(tokens, at: here)
        async let second = refresh(tokens, at: there)
        let next = try await [first, second]
        try log.pass(seconds: 9)
        let late = try await refresh(tokens)
        #expect(Set((next + [late]).map(\.refreshToken)).count == 1)
        try log.pass(seconds: 60)
        let following = try await refresh(late)
        #expect(isOpen(following))
    }

    @Test(
        "one that was replaced a while ago ends the login, whether the thief or the owner shows it", arguments: [1, 3])
    func theft(steps: Int) async throws {
        let stolen = try await here.logIn("olga")
        var tokens = stolen
        for _ in 0..<steps { tokens = try await refresh(tokens) }
        try log.pass(seconds: 11)
        #expect(await failure { try await refresh(stolen) } == .refused(.invalid))
        #expect(!isOpen(tokens))
        #expect(await failure { try await refresh(tokens) } == .refused(.invalid))
        #expect(log.acts("auth.logout").count == 1)
    }

    @Test("what was never a refresh token ends nothing")
    func garbage() async throws {
        let tokens = try await here.logIn("olga")
        let other = RefreshToken().text
        let halves = (tokens.refreshToken.split(separator: "."), other.split(separator: "."))
        for text in ["", ".", other, "\(halves.1[0]).\(halves.0[1])", tokens.refreshToken + "x", tokens.accessToken] {
            #expect(await failure { try await here.refresh(text, from: home) } == .refused(.invalid))
        }
        #expect(isOpen(tokens))
    }

    @Test("a login ends when it is not refreshed for a week, and after thirty days in any case")
    func end() async throws {
        func pass(days: UInt64, andSeconds seconds: UInt64 = 0) async throws {
            try log.pass(seconds: days * 24 * 60 * 60 + seconds)
            for node in [here, there] { await node.signer.renew() }
        }
        let idle = try await here.logIn("olga")
        try await pass(days: 7, andSeconds: 1)
        #expect(await failure { try await refresh(idle) } == .refused(.invalid))
        var tokens = try await here.logIn("olga")
        for _ in 0..<5 {
            try await pass(days: 5, andSeconds: 86_399)
            tokens = try await refresh(tokens)
        }
        #expect(isOpen(tokens))
        try log.pass(seconds: 10)
        #expect(!isOpen(tokens))
    }
}
