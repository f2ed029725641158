import Foundation
import LoopbackServer
import Testing

@Suite("amas login")
struct LoginTests {
    /// A folder for the login, a file with a password, and a server that gives tokens which last so long.
    private final class Setting {
        let folder = NSTemporaryDirectory() + "amas-login-" + UUID().uuidString
        let server: LoopbackServer
        let seen = Journal<String>()
        var file: String { folder + "/amas/login.json" }
        var environment: [String: String] { ["XDG_CONFIG_HOME": folder] }

        init(tokenSeconds: Int) throws {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            try Data("sesame\n".utf8).write(to: URL(fileURLWithPath: folder + "/password"))
            server = try LoopbackServer { [seen] connection, request in
                seen.add("\(request.target) \(request["authorization"] ?? "none")")
                let number = seen.events.count
                let body =
                    request.target.hasPrefix("/api/v1/auth/")
                    ? #"{"access_token":"a\#(number)","token_type":"Bearer","expires_in":\#(tokenSeconds),"#
                        + #""refresh_token":"r\#(number)","user":{"name":"ann"}}"#
                    : #"{"tasks":[],"total":0}"#
                try connection.respondAsAPI(200, headers: ["Content-Type: application/json"], body)
                return .keep
            }
        }

        deinit {
            server.stop()
            try? FileManager.default.removeItem(atPath: folder)
        }

        func logIn() async throws {
            let outcome = try await Binary.run(
                ["login", "ann", "--password-file", folder + "/password", "--url", server.url("")],
                environment: environment)
            #expect(outcome.code == 0 && outcome.output == "logged in as ann\n", "\(outcome.error)")
        }
    }

    @Test("the tokens are kept where nobody else can read them, and every command uses them until the logout")
    func life() async throws {
        let setting = try Setting(tokenSeconds: 900)
        try await setting.logIn()
        let attributes = try FileManager.default.attributesOfItem(atPath: setting.file)
        #expect((attributes[.posixPermissions] as? NSNumber)?.intValue == 0o600)
        #expect(try await Binary.run(["task", "list"], environment: setting.environment).code == 0)
        #expect(try await Binary.run(["logout"], environment: setting.environment).code == 0)
        #expect(!FileManager.default.fileExists(atPath: setting.file))
        #expect(
            setting.seen.events == [
                "/api/v1/auth/login none", "/api/v1/tasks?limit=20 Bearer a1", "/api/v1/auth/logout Bearer a1",
            ])
        #expect(try await Binary.run(["task", "list"], environment: setting.environment).code == 2)
    }

    @Test("a login to a cluster that is gone is named in errors, and can be deleted", arguments: [900, 5])
    func clusterIsGone(tokenSeconds: Int) async throws {
        let setting = try Setting(tokenSeconds: tokenSeconds)
        try await setting.logIn()
        setting.server.stop()
        for arguments in [["task", "list"], ["logout"]] {
            let outcome = try await Binary.run(arguments, environment: setting.environment)
            #expect(outcome.code == 1 && outcome.error.contains("amas logout --local"), "\(outcome.error)")
        }
        #expect(try await Binary.run(["logout", "--local"], environment: setting.environment).code == 0)
        #expect(!FileManager.default.fileExists(atPath: setting.file))
    }

    @Test("a token that is about to end is refreshed first")
    func refresh() async throws {
        let setting = try Setting(tokenSeconds: 5)
        try await setting.logIn()
        #expect(try await Binary.run(["task", "list"], environment: setting.environment).code == 0)
        #expect(
            setting.seen.events.dropFirst() == ["/api/v1/auth/refresh none", "/api/v1/tasks?limit=20 Bearer a2"])
    }

    @Test("nobody but the cluster that gave the tokens gets them, and a key goes before them")
    func otherCluster() async throws {
        let (setting, other) = (try Setting(tokenSeconds: 900), try Setting(tokenSeconds: 900))
        try await setting.logIn()
        _ = try await Binary.run(["task", "list", "--url", other.server.url("")], environment: setting.environment)
        #expect(other.seen.events == ["/api/v1/tasks?limit=20 none"])
        _ = try await Binary.run(
            ["task", "list"], environment: setting.environment.merging(["AMAS_TOKEN": "k"]) { $1 })
        #expect(setting.seen.events.last == "/api/v1/tasks?limit=20 Bearer k")
    }

    @Test("who is not logged in is told how to, and who types a wrong password that it is wrong")
    func strangers() async throws {
        let server = try LoopbackServer { connection, _ in
            let problem = #"{"type":"/problems/unauthenticated","title":"Who are you","status":401}"#
            try connection.respond(401, headers: ["Content-Type: application/problem+json"], problem)
            return .keep
        }
        defer { server.stop() }
        let setting = try Setting(tokenSeconds: 900)
        let list = try await Binary.run(["task", "list", "--url", server.url("")], environment: setting.environment)
        #expect(list.code == 6 && list.error.contains("amas login"), "\(list.error)")
        let login = try await Binary.run(
            ["login", "ann", "--password-file", setting.folder + "/password", "--url", server.url("")],
            environment: setting.environment)
        #expect(login.code == 6 && login.error.contains("Who are you"), "\(login.error)")
    }
}
