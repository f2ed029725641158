import ClusterState
import LoopbackServer
import RaftServer
import SwiftProtobuf
import Testing

@testable import Access

@Suite("Access tokens")
struct TokenTests {
    @Test("a token of one node is good on all of them")
    func everywhere() async throws {
        let log = try TestLog()
        let (here, there) = (await AccessControl.node(1, of: log), await AccessControl.node(2, of: log))
        try await here.add("olga", .manager)
        let tokens = try await here.logIn("olga")
        for node in [here, there] {
            let caller = try node.caller(with: tokens.accessToken)
            #expect(caller.name == "olga" && caller.permissions == Role.manager.permissions && caller.reachesAllTasks)
            #expect(caller.expiresAt.map { $0 > log.time && $0 <= log.time + 930_000_000 } == true)
        }
    }

    @Test("others can check it with the published keys")
    func foreignReader() async throws {
        let log = try TestLog()
        let (here, there) = (await AccessControl.node(1, of: log), await AccessControl.node(2, of: log))
        try await here.add("olga", .user)
        let token = try await here.logIn("olga").accessToken
        let claims = try await SignatureOracle.verifiedClaims(of: token, keySet: there.publicKeys)
        #expect(claims.iss == "amas" && claims.sub == "olga")
    }

    @Test("whoever asks for the keys, they are looked for once in ten seconds")
    func keySet() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        let before = node.publicKeys
        let keys = log.state.credentials(tenant: "default", owner: "").map(\.id)
        try log.apply(.credentialsRemoved(.with { $0.ids = keys }))
        #expect(!keys.isEmpty && node.publicKeys == before)
        try log.pass(seconds: 10)
        #expect(node.publicKeys == #"{"keys":[]}"#)
    }

    @Test("forged tokens open nothing, whoever signed them", arguments: Forgery.all)
    func forgeries(_ forgery: Forgery) async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        try await node.add("root", .admin)
        let forger = try Forger(try await node.logIn("olga").accessToken, log)
        // What the forger does changes something: without it the same tools make a good token.
        #expect(try node.caller(with: forger.signed()).name == "olga")
        let forged = try await forgery.forge(forger)
        #expect(node.result(of: forged) == .failure(.invalid))
    }

    @Test("a token ends with its time, also one that was just checked")
    func expiry() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        let tokens = try await node.logIn("olga")
        #expect(tokens.expiresInSeconds == 900)
        try log.pass(seconds: 899)
        #expect(try node.caller(with: tokens.accessToken).name == "olga")
        try log.pass(seconds: 32)
        #expect(node.result(of: tokens.accessToken) == .failure(.expired))
    }

    @Test("a node that has not heard of a login yet takes its token; once it has, the login decides")
    func lag() async throws {
        let log = try TestLog()
        let here = await AccessControl.node(1, of: log)
        try await here.add("olga", .user)
        let behind = AccessControl.node(behind: log)
        let tokens = try await here.logIn("olga")
        #expect(try behind.caller(with: tokens.accessToken).name == "olga")
        try await here.logOut(try here.caller(with: tokens.accessToken), everywhere: false, act: .test("auth.logout"))
        #expect(AccessControl.node(behind: log).result(of: tokens.accessToken) == .failure(.invalid))
    }

    @Test("the next key is published long before the last one ends, and what that one has signed stays good")
    func renewal() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        let before = node.publicKeys
        try log.pass(seconds: 24 * 60 * 60 - 10)
        await node.signer.renew()
        #expect(node.publicKeys == before)
        let tokens = try await node.logIn("olga")
        try log.pass(seconds: 20)
        await node.signer.renew()
        #expect(node.publicKeys != before && node.publicKeys.contains(before.dropFirst(9).dropLast(2)))
        #expect(try node.caller(with: tokens.accessToken).name == "olga")
        let next = try await node.logIn("olga")
        #expect(try node.caller(with: next.accessToken).name == "olga")
    }

    @Test("a key that is removed from the state takes its tokens with it, and the node makes another")
    func revokedKey() async throws {
        let log = try TestLog()
        let node = await AccessControl.node(of: log)
        try await node.add("olga", .user)
        let tokens = try await node.logIn("olga")
        #expect(try node.caller(with: tokens.accessToken).name == "olga")
        let keys = log.state.credentials(tenant: "default", owner: "").map(\.id)
        try log.apply(.credentialsRemoved(.with { $0.ids = keys }))
        #expect(node.result(of: tokens.accessToken) == .failure(.invalid))
        await node.signer.renew()
        let next = try await node.logIn("olga")
        #expect(try node.caller(with: next.accessToken).name == "olga")
    }

    @Test("a node publishes its key as soon as the log answers; until then nobody logs in there")
    func start() async throws {
        let log = try TestLog()
        log.fail(.noQuorum)
        let node = await AccessControl.node(of: log)
        #expect(await failure { try await node.logIn("olga") } == .refused(.unavailable))
        node.start()
        log.fail(nil)
        #expect(await eventually { node.signer.isReady })
        await node.stop()
        try await node.add("olga", .user)
        #expect(try await node.logIn("olga").user.name == "olga")
    }
}
