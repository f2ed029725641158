import ClusterState
import LoopbackServer
import RaftServer
import Testing

@testable import Access

@Suite("Logins")
struct LogInTests {
    @Test("name and password open, in any case of the name; the audit chain has each attempt")
    func logIn() async throws {
        let (log, refused) = (try TestLog(), Journal<Act>())
        let node = await AccessControl.node(of: log, refused: refused)
        try await node.add("olga", .user)
        _ = try await node.logIn(name: "Olga", password: rightPassword, from: home)
        #expect(
            await failure { try await node.logIn(name: "olga", password: "wrong", from: home) } == .refused(.invalid))
        #expect(
            await failure { try await node.logIn(name: "hunter2", password: "x", from: home) } == .refused(.invalid))
        let line = try #require(log.acts("auth.login").first)
        #expect(line.contains(#""actor":"olga""#) && line.contains(home.address) && line.contains(home.requestID))
        #expect(refused.events.map(\.actor) == ["olga", "unknown"])
        #expect(refused.events.allSatisfy { $0.resultCode == .refused && $0.address == home.address })
    }

    @Test(
        "whoever is logged out, disabled or removed, or has a new password, is out everywhere with the next request"
    )
    func revocation() async throws {
        let log = try TestLog()
        let (here, there) = (await AccessControl.node(1, of: log), await AccessControl.node(2, of: log))
        try await here.add("root", .admin)
        let ends: [(String, (Principal) async throws -> Void)] = [
            ("lea", { try await here.logOut($0, everywhere: false, act: .test("auth.logout")) }),
            ("mia", { try await here.change($0.name) { $0.isDisabled = true } }),
            ("noa", { try await here.change($0.name) { $0.password = "another long password" } }),
            ("pia", { try await here.removeUser($0.name, by: .root, act: .test("user.delete")) }),
        ]
        for (name, end) in ends {
            try await here.add(name, .user)
            let tokens = try await here.logIn(name)
            let caller = try there.caller(with: tokens.accessToken)
            #expect(there.current(caller) == caller)
            try await end(caller)
            #expect(there.result(of: tokens.accessToken) == .failure(.invalid), "\(name)")
            #expect(there.current(caller) == nil, "\(name)")
            #expect(await failure { try await there.refresh(tokens.refreshToken, from: home) } == .refused(.invalid))
        }
    }

    @Test("another role holds for tokens that are out already")
    func roles() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .manager)
        let token = try await node.logIn("olga").accessToken
        #expect(try node.caller(with: token).may(.approveSteps))
        try await node.change("olga") { $0.roles = [.viewer] }
        #expect(try node.caller(with: token).permissions == Role.viewer.permissions)
    }

    @Test("a logout ends one login, or all of them")
    func logOut() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        var tokens: [String] = []
        for _ in 0..<3 { tokens.append(try await node.logIn("olga").accessToken) }
        func open() -> [Bool] { tokens.map { (try? node.caller(with: $0)) != nil } }
        try await node.logOut(try node.caller(with: tokens[0]), everywhere: false, act: .test("auth.logout"))
        #expect(open() == [false, true, true])
        try await node.logOut(try node.caller(with: tokens[1]), everywhere: true, act: .test("auth.logout"))
        #expect(open() == [false, false, false])
        #expect(log.acts("auth.logout").count == 2)
    }

    @Test("hashes are made anew at a login when they have become too cheap")
    func rehash() async throws {
        let log = try TestLog()
        let before = await AccessControl.node(1, of: log)
        let after = await AccessControl.node(2, of: log) { $0.passwordCost.iterationsLog2 = 5 }
        try await before.add("olga", .user)
        _ = try await after.logIn("olga")
        let user = try #require(log.state.user(tenant: "default", name: "olga"))
        #expect(user.record.spec.passwordHash.hasPrefix("$scrypt$ln=5,"))
        let token = try await after.logIn("olga").accessToken
        #expect(log.state.user(tenant: "default", name: "olga")?.revision == user.revision)
        #expect(try after.caller(with: token).name == "olga")
    }

    @Test("the operator's key opens without users and without a log")
    func operatorKey() async throws {
        let log = try TestLog()
        log.fail(.noQuorum)
        let node = await AccessControl.node(of: log, operatorKey: "the operator's key")
        #expect(try node.caller(with: "the operator's key").credential == .operatorKey)
        #expect(node.result(of: "another key") == .failure(.invalid))
        #expect(node.authenticate(nil, from: home) == .failure(.missing))
        log.fail(nil)
        #expect(await failure { try await node.add("operator", .user) } == .rejected(.alreadyExists))
    }

    @Test("a node that has heard no leader for five minutes, or never, lets in nobody but the operator")
    func isolation() async throws {
        let log = try TestLog()
        let here = await AccessControl.node(1, of: log)
        try await here.add("olga", .user)
        let tokens = try await here.logIn("olga")
        let key = try await here.makeKey(
            titled: "for the build", scopes: [], lifetimeSeconds: nil, for: try here.caller(with: tokens.accessToken),
            act: .test("key.create"))
        let silences: [(Duration?, isGood: Bool)] = [
            (.zero, true), (.milliseconds(299_999), true), (.seconds(300), false), (nil, false),
        ]
        for (silence, isGood) in silences {
            let node = await AccessControl.node(2, of: log, operatorKey: "the operator's key", silence: silence)
            for credential in [tokens.accessToken, key.secret] {
                switch node.result(of: credential) {
                case .success(let caller): #expect(isGood && caller.name == "olga")
                case .failure(let refusal): #expect(!isGood && refusal == .unavailable)
                }
            }
            #expect(try node.caller(with: "the operator's key").credential == .operatorKey)
            #expect(node.authenticate(nil, from: home) == .failure(.missing))
        }
    }

    @Test("whom an identity provider vouches for is one user, however often and wherever they log in")
    func externalIdentity() async throws {
        let log = try TestLog()
        let (here, there) = (await AccessControl.node(1, of: log), await AccessControl.node(2, of: log))
        try await here.add("olga", .admin)
        var identity = ExternalIdentity(
            issuer: "https://id.example.org", subject: "4711", preferredName: "Olga!", displayName: "Olga O.",
            email: "olga@example.org", roles: [.user])
        let first = try await here.logIn(identity, from: home).user
        #expect(first.name.hasPrefix("olga-") && first.record.spec.roles == ["user"])
        identity.roles = [.analyst]
        let second = try await there.logIn(identity, from: home)
        #expect(second.user.name == first.name)
        #expect(try here.caller(with: second.accessToken).reachesAllTasks)
        #expect(await failure { try await here.logIn(first.name) } == .refused(.invalid))
        try await here.change(first.name) { $0.isDisabled = true }
        #expect(await failure { try await there.logIn(identity, from: home) } == .refused(.invalid))
    }
}
