import ClusterState
import FoundationEssentials
import LoopbackServer
import Raft
import SwiftProtobuf
import Testing

@testable import Access

@Suite("API keys")
struct KeyTests {
    private let log: TestLog
    private let here: AccessControl
    private let there: AccessControl
    private let olga: Principal

    init() async throws {
        log = try TestLog()
        here = await AccessControl.node(1, of: log)
        there = await AccessControl.node(2, of: log)
        try await here.add("olga", .manager)
        olga = try here.caller(with: try await here.logIn("olga").accessToken)
    }

    private func make(
        _ scopes: [Permission] = [], lifetimeSeconds: UInt64? = nil, for principal: Principal? = nil
    ) async throws -> NewKey {
        try await here.makeKey(
            titled: "for the build", scopes: scopes, lifetimeSeconds: lifetimeSeconds, for: principal ?? olga,
            act: .test("key.create"))
    }

    @Test("a key does what its user may do, or what it is cut down to, on every node and after a change of roles")
    func scopes() async throws {
        let (whole, reader) = (try await make(), try await make([.readTasks, .createTasks]))
        #expect(try there.caller(with: whole.secret).permissions == Role.manager.permissions)
        #expect(try there.caller(with: reader.secret).permissions == [.readTasks, .createTasks])
        #expect(try there.caller(with: reader.secret).credential == .apiKey(id: reader.id))
        try await here.change("olga") { $0.roles = [.viewer] }
        #expect(try there.caller(with: whole.secret).permissions == Role.viewer.permissions)
        #expect(try there.caller(with: reader.secret).permissions == [.readTasks])
    }

    @Test("a scope that this build does not know opens nothing")
    func unknownScope() async throws {
        let key = try await make([.readTasks])
        let known = try #require(log.state.credential(tenant: "default", id: key.id))
        try log.apply(
            .credentialPut(
                .with {
                    $0.id = key.id
                    $0.observedRevision = known.record.revision
                    $0.spec = known.record.spec
                    $0.spec.key.scopes = ["moon:read"]
                }))
        #expect(try here.caller(with: key.secret).permissions == [])
    }

    @Test("nobody gives a key more than they have, and keys make no keys")
    func escalation() async throws {
        func refusedField(_ make: () async throws -> NewKey) async -> String? {
            guard case .invalid(let field, _)? = await failure(of: make) else { return nil }
            return field
        }
        #expect(await refusedField { try await make([.changeUsers]) } == "scopes")
        let caller = try here.caller(with: try await make().secret)
        #expect(await refusedField { try await make(for: caller) } == "authorization")
        #expect(await refusedField { try await make(lifetimeSeconds: 0) } == "lifetime_seconds")
        #expect(await refusedField { try await make(lifetimeSeconds: .max) } == "lifetime_seconds")
    }

    @Test("it takes a login of the last minutes, and refreshing an old one makes it no newer")
    func freshLogin() async throws {
        let first = try await here.logIn("olga")
        try log.pass(seconds: 14 * 60)
        let refreshed = try await there.refresh(first.refreshToken, from: home)
        _ = try await make(for: try here.caller(with: refreshed.accessToken))
        try log.pass(seconds: 2 * 60)
        let late = try here.caller(with: refreshed.accessToken)
        #expect(await failure { try await make(for: late) } == .loginTooOld(limitSeconds: 900))
        _ = try await make(for: try here.caller(with: try await there.logIn("olga").accessToken))
        #expect(await failure { try await here.requireFreshLogin(of: .root) } == nil)
    }

    @Test("every typing error of one character, and two that changed places, are found without the state")
    func checksum() throws {
        let key = APIKey()
        #expect(APIKey(key.text[...])?.digest == key.digest)
        let characters = Array(key.text)
        for index in characters.indices {
            var typed = characters
            typed[index] = typed[index] == "x" ? "y" : "x"
            #expect(APIKey(String(typed)[...]) == nil)
            guard index > 0, characters[index] != characters[index - 1] else { continue }
            typed = characters
            typed.swapAt(index, index - 1)
            #expect(APIKey(String(typed)[...]) == nil)
        }
        for text in ["", "amas_", "amas__", String(key.text.dropLast()), key.text + "0"] {
            #expect(APIKey(text[...]) == nil)
        }
    }

    @Test("a key with a right form and another secret opens nothing")
    func guessed() async throws {
        let key = try await make()
        let other = APIKey()
        #expect(here.result(of: other.text) == .failure(.invalid))
        #expect(here.result(of: "amas_\(key.id)_x") == .failure(.invalid))
        #expect(log.state.credential(tenant: "default", id: key.id)?.record.spec.key.secretSha256.count == 32)
    }

    @Test("a key ends with its time, by its owner's hand and by nobody else's")
    func end() async throws {
        let (short, long) = (try await make(lifetimeSeconds: 60), try await make())
        #expect(try here.caller(with: short.secret).expiresAt == log.time + 60_000_000)
        #expect(try here.caller(with: long.secret).expiresAt == nil)
        try log.pass(seconds: 61)
        #expect(here.result(of: short.secret) == .failure(.invalid))
        try await here.add("lea", .user)
        let lea = try here.caller(with: try await here.logIn("lea").accessToken)
        let foreign = await failure { try await there.removeKey(long.id, of: lea.name, act: .test("key.delete")) }
        #expect(foreign == .rejected(.unknownCredential))
        #expect(try there.caller(with: long.secret).name == "olga")
        try await there.removeKey(long.id, of: olga.name, act: .test("key.delete"))
        #expect(here.result(of: long.secret) == .failure(.invalid))
    }

    @Test("the last use is noted, once an hour")
    func use() async throws {
        let key = try await make()
        func usedAt() -> UInt64? { log.state.credential(tenant: "default", id: key.id)?.record.spec.key.usedWall }
        let first = log.time
        for _ in 0..<20 { _ = try here.caller(with: key.secret) }
        #expect(await eventually { usedAt() == first })
        let index = log.state.index
        try log.pass(seconds: 3_599)
        for _ in 0..<20 { _ = try there.caller(with: key.secret) }
        try log.pass(seconds: 1)
        _ = try there.caller(with: key.secret)
        #expect(await eventually { usedAt() == first + 3_600_000_000 })
        #expect(log.state.index.rawValue <= index.rawValue + 3)
    }

    @Test("a user has so many keys")
    func count() async throws {
        let node = await AccessControl.node(3, of: log) { $0.keysPerUser = 1 }
        _ = try await make()
        let end = await failure {
            try await node.makeKey(
                titled: "another", scopes: [], lifetimeSeconds: nil, for: olga, act: .test("key.create"))
        }
        #expect(end == .rejected(.tooMany(limit: 1)))
    }

    @Test("under an idempotency key one is made once, also for a user who can have no other")
    func repeated() async throws {
        let node = await AccessControl.node(3, of: log) { $0.keysPerUser = 1 }
        func make(_ text: String) async throws -> NewKey {
            let key = IdempotencyKey.with {
                $0.principal = "olga"
                $0.route = "POST /api/v1/auth/api-keys"
                $0.key = text
                $0.bodyDigest = Data(repeating: 1, count: 32)
            }
            return try await node.makeKey(
                titled: "for the build", scopes: [], lifetimeSeconds: nil, for: olga, act: .test("key.create"),
                idempotency: key)
        }
        let made = try await make("first")
        #expect(await failure { try await make("first") } == .rejected(.repeated(id: made.id)))
        #expect(await failure { try await make("second") } == .rejected(.tooMany(limit: 1)))
    }
}
