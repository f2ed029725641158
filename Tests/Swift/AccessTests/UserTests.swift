import ClusterState
import Digests
import FoundationEssentials
import SwiftProtobuf
import Testing

@testable import Access

@Suite("Users")
struct UserTests {
    private let log: TestLog
    private let node: AccessControl

    init() async throws {
        log = try TestLog()
        node = await AccessControl.node(of: log)
    }

    private func make(_ name: String, password: String) async -> AccessFailure? {
        var change = UserChange()
        change.password = password
        return await failure { try await node.makeUser(name, change, by: .root, act: .test("user.create")) }
    }

    @Test("a password has twelve characters or more and is not the name; a name is one that people can tell apart")
    func rules() async throws {
        let refused = [
            ("olga", "elevenchars", "password"), ("olga", String(repeating: "x", count: 257), "password"),
            ("olga.at.example", "Olga.at.Example", "password"), ("Olga", rightPassword, "name"),
            ("olga o", rightPassword, "name"), ("", rightPassword, "name"), ("ölga", rightPassword, "name"),
        ]
        for (name, password, expected) in refused {
            guard case .invalid(let field, let reason)? = await make(name, password: password) else {
                Issue.record("\(name) with \(password) was taken")
                continue
            }
            #expect(field == expected && !reason.contains(password))
        }
        #expect(await make("olga", password: "zwölf Zeichen") == nil)
        #expect(await make("olga", password: rightPassword) == .rejected(.alreadyExists))
    }

    @Test("under an idempotency key a user is made once; what is kept of the request gives no password away")
    func repeated() async throws {
        let other = await AccessControl.node(2, of: log)
        func key(_ body: String) -> IdempotencyKey {
            .with {
                $0.principal = "root"
                $0.route = "POST /api/v1/users"
                $0.key = "k"
                $0.bodyDigest = Data(Digest.sha256(Array(body.utf8)))
            }
        }
        func make(_ node: AccessControl, _ body: String) async -> AccessFailure? {
            var change = UserChange()
            change.password = rightPassword
            return await failure {
                try await node.makeUser("olga", change, by: .root, act: .test("user.create"), idempotency: key(body))
            }
        }
        #expect(await make(node, "one") == nil)
        #expect(await make(other, "one") == .rejected(.repeated(id: "olga")))
        #expect(await make(other, "two") == .rejected(.idempotencyConflict))
        // If the state had the body's own digest, this would be the same request.
        let quick = UserPut.with {
            $0.name = "olga"
            $0.idempotency = key("one")
        }
        #expect(try log.apply(.userPut(quick)) == .rejected(.idempotencyConflict))
    }

    @Test("the first administrator is made once, whoever asks and whatever became of it")
    func firstAdministrator() async throws {
        let other = await AccessControl.node(2, of: log)
        async let first = node.makeFirstAdministrator(password: nil)
        async let second = other.makeFirstAdministrator(password: nil)
        let made = try await [first, second].compactMap { $0 }
        #expect(made.count == 1)
        let tokens = try await other.logIn(name: made[0].name, password: made[0].password, from: home)
        #expect(try node.caller(with: tokens.accessToken).permissions == Set(Permission.allCases))
        try await node.add("olga", .admin)
        try await node.removeUser(made[0].name, by: .root, act: .test("user.delete"))
        #expect(try await node.makeFirstAdministrator(password: nil)?.name == nil)
        #expect(await failure { try await node.change("olga") { $0.roles = [.user] } } == .rejected(.lastAdministrator))
    }

    @Test("a change based on another revision is refused; one that names none goes through")
    func revisions() async throws {
        let before = try await node.add("olga", .user)
        try await node.change("olga") { $0.displayName = "Olga" }
        var change = UserChange()
        change.email = "olga@example.org"
        let stale = await failure {
            try await node.changeUser("olga", change, observed: before.revision, by: .root, act: .test("user.update"))
        }
        #expect(stale == .rejected(.stale))
        try await node.change("olga") { $0.email = "olga@example.org" }
        let spec = log.state.user(tenant: "default", name: "olga")?.record.spec
        #expect(spec?.displayName == "Olga" && spec?.email == "olga@example.org" && spec?.roles == ["user"])
    }

    @Test("whoever knows the old password sets a new one; then no login is left")
    func changePassword() async throws {
        try await node.add("olga", .user)
        let tokens = try await node.logIn("olga")
        let caller = try node.caller(with: tokens.accessToken)
        let (new, act) = ("a brand new password", Act.test("user.password"))
        let guessed = await failure { try await node.changePassword(of: caller, from: "a guess", to: new, act: act) }
        #expect(guessed == .invalid(field: "old_password", reason: "is incorrect"))
        try await node.changePassword(of: caller, from: rightPassword, to: new, act: act)
        #expect(node.result(of: tokens.accessToken) == .failure(.invalid))
        #expect(await failure { try await node.logIn("olga") } == .refused(.invalid))
        #expect(try await node.logIn(name: "olga", password: new, from: home).user.name == "olga")
    }

    @Test("the record of a change has names, and no other personal data")
    func record() async throws {
        var (change, act) = (UserChange(), Act.test("user.create"))
        change.password = rightPassword
        (act.resource, act.details) = ("user/olga@example.org", "asked by john@example.org")
        _ = try await node.makeUser("olga", change, by: .root, act: act)
        let line = try #require(log.acts("user.create").last)
        #expect(AuditLine.member("resource", of: line) == "user/olga@example.org")
        #expect(AuditLine.member("details", of: line) == "asked by <EMAIL>")
    }

    @Test("no description, dump or record of the log shows what opens something")
    func secrets() async throws {
        try await node.add("olga", .user)
        let tokens = try await node.logIn("olga")
        let caller = try node.caller(with: tokens.accessToken)
        let key = try await node.makeKey(
            titled: "a key", scopes: [], lifetimeSeconds: nil, for: caller, act: .test("key.create"))
        var change = UserChange()
        change.password = rightPassword
        var shown = ""
        for value in [tokens, key, change] as [Any] {
            shown += "\(value) \(String(reflecting: value))"
            dump(value, to: &shown)
        }
        for credential in log.state.credentials(tenant: "default", owner: "olga") { dump(credential, to: &shown) }
        shown += log.state.auditRecords(from: 1, limit: 100).map(\.record.line).joined()
        let refreshParts = tokens.refreshToken.split(separator: ".").map(String.init)
        for secret in [tokens.accessToken, key.secret, String(key.secret.suffix(49)), rightPassword] + refreshParts {
            #expect(!shown.contains(secret))
        }
    }
}
