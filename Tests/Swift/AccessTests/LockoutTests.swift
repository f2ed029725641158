import ClusterState
import RaftServer
import Testing

@testable import Access

@Suite("Wrong passwords")
struct LockoutTests {
    private func guess(
        _ name: String, _ times: Int, at node: AccessControl, from origin: Origin = home
    ) async -> [AccessFailure?] {
        var ends: [AccessFailure?] = []
        for _ in 0..<times {
            ends.append(await failure { try await node.logIn(name: name, password: "a wrong guess", from: origin) })
        }
        return ends
    }

    @Test("ten lock an address out of an account, also with the right one, until a quarter of an hour is over")
    func account() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        let tokens = try await node.logIn("olga")
        #expect(await guess("olga", 10, at: node) == [AccessFailure?](repeating: .refused(.invalid), count: 10))
        #expect(await failure { try await node.logIn("olga") } == .refused(.tooMany(retryAfterSeconds: 901)))
        #expect(try node.caller(with: tokens.accessToken).name == "olga")
        let elsewhere = Origin(address: "198.51.100.7")
        #expect(await failure { try await node.logIn(name: "olga", password: rightPassword, from: elsewhere) } == nil)
        try log.pass(seconds: 15 * 60 + 1)
        #expect(try await node.logIn("olga").user.name == "olga")
    }

    @Test("from however many addresses somebody guesses, users can log in where they are logged in")
    func manyAddresses() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log) { $0.failuresPerAccount = 1 }
        try await node.add("olga", .user)
        _ = try await node.logIn("olga")
        for number in 1...20 {
            _ = await guess("olga", 1, at: node, from: Origin(address: "198.51.100.\(number)"))
        }
        let elsewhere = Origin(address: "203.0.113.9")
        #expect(
            await failure { try await node.logIn(name: "olga", password: rightPassword, from: elsewhere) }
                == .refused(.tooMany(retryAfterSeconds: 901)))
        #expect(try await node.logIn("olga").user.name == "olga")
    }

    @Test("the right password, and a new one, begin the count anew")
    func reset() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        _ = await guess("olga", 9, at: node)
        _ = try await node.logIn("olga")
        _ = await guess("olga", 10, at: node)
        try await node.change("olga") { $0.password = rightPassword }
        #expect(try await node.logIn("olga").user.name == "olga")
    }

    @Test("a name that nobody has gives the same answers on every node, and leaves nothing in the state")
    func strangers() async throws {
        let log = try TestLog()
        let (here, there) = (await AccessControl.node(1, of: log), await AccessControl.node(2, of: log))
        try await here.add("olga", .user)
        let before = log.state.credentials(tenant: "default", owner: "").count
        for node in [here, there] {
            #expect(await guess("nobody", 12, at: node) == guess("olga", 12, at: node))
        }
        #expect(log.state.credentials(tenant: "default", owner: "").count == before)
    }

    @Test("an address is locked on its own account, and an IPv6 network as one")
    func address() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log) { $0.failuresPerAddress = 3 }
        try await node.add("olga", .user)
        for (index, name) in ["a", "b", "c"].enumerated() {
            _ = await guess(name, 1, at: node, from: Origin(address: "2001:db8:1:2::\(index + 1)"))
        }
        func end(from address: String) async -> AccessFailure? {
            await failure {
                try await node.logIn(name: "olga", password: rightPassword, from: Origin(address: address))
            }
        }
        #expect(await end(from: "2001:db8:1:2:ffff::9") == .refused(.tooMany(retryAfterSeconds: 901)))
        #expect(await end(from: "2001:db8:1:3::1") == nil)
    }

    @Test("guesses count also while the log does not answer")
    func withoutLog() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        log.fail(.noQuorum)
        _ = await guess("olga", 10, at: node)
        log.fail(nil)
        #expect(await failure { try await node.logIn("olga") } == .refused(.tooMany(retryAfterSeconds: 901)))
    }

    @Test("the sources that are remembered are bounded")
    func bound() {
        let counts = FailureCounts(limit: 1, seconds: 10, sources: 2)
        for (index, source) in ["a", "b", "c"].enumerated() { counts.note(source, at: UInt64(index)) }
        #expect(["a", "b", "c"].map { counts.secondsToWait($0, at: 3) != nil } == [false, true, true])
        #expect(counts.secondsToWait("c", at: 10_000_003) == nil)
    }
}
