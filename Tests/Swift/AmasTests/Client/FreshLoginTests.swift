import Foundation
import LoopbackServer
import Testing

@Suite("Commands that need a fresh login")
struct FreshLoginTests {
    /// Runs a command at a terminal, gives the password when it is asked for once more, and prints what it has shown.
    private static let terminal = """
        import os, pty, signal, sys
        process, terminal = pty.fork()
        if process == 0:
            os.execv(sys.argv[1], sys.argv[1:])
        signal.alarm(120)
        shown = b""
        while b"Re-enter the password for ann: " not in shown:
            shown += os.read(terminal, 1024)
        os.write(terminal, b"sesame\\n")
        try:
            while part := os.read(terminal, 1024):
                shown += part
        except OSError:
            pass
        print(shown.decode())
        sys.exit(os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]))
        """

    /// Runs `body` after a login that the cluster finds too old for keys.
    private func run(
        _ body: ([String: String], _ logins: Journal<String>, _ logouts: Journal<String>) async throws -> Void
    ) async throws {
        let (logins, logouts) = (Journal<String>(), Journal<String>())
        let server = try LoopbackServer { connection, request in
            if request.target == "/api/v1/auth/login" {
                logins.add(request.text)
                let number = logins.events.count
                let tokens = #""access_token":"a\#(number)","refresh_token":"r","expires_in":900"#
                try connection.respondAsAPI(200, #"{\#(tokens),"user":{"name":"ann"}}"#)
            } else if request.target == "/api/v1/auth/logout" {
                logouts.add(request["authorization"] ?? "")
                try connection.respondAsAPI(204)
            } else if request["authorization"] == "Bearer a1" {
                let problem = #"{"type":"/problems/login_too_old","title":"A newer login is needed","status":401}"#
                try connection.respond(401, problem)
            } else {
                try connection.respondAsAPI(201, #"{"key":"amas_the_key","key_id":"k"}"#)
            }
            return .keep
        }
        defer { server.stop() }
        let folder = NSTemporaryDirectory() + "amas-fresh-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try Data("sesame\n".utf8).write(to: URL(fileURLWithPath: folder + "/password"))
        let environment = ["XDG_CONFIG_HOME": folder]
        let outcome = try await Binary.run(
            ["login", "ann", "--password-file", folder + "/password", "--url", server.url("")],
            environment: environment)
        #expect(outcome.code == 0, "\(outcome.error)")
        try await body(environment, logins, logouts)
    }

    @Test("a person is asked for the password once more, the old login ends, and the command goes on")
    func person() async throws {
        try await run { environment, logins, logouts in
            let process = try BinaryProcess(
                ["-c", Self.terminal, Binary.path, "keys", "create", "ci"], environment: environment,
                executable: "/usr/bin/python3")
            #expect(await process.wait() == 0, "\(process.output) \(process.error)")
            #expect(process.output.contains("amas_the_key") && !process.output.contains("sesame"))
            #expect(logins.events.count == 2 && logins.events.allSatisfy { $0.contains("sesame") })
            #expect(logouts.events == ["Bearer a1"])
        }
    }

    @Test("where nobody can be asked the command says why it is refused, and is exit code 6")
    func nobody() async throws {
        try await run { environment, logins, _ in
            let process = try BinaryProcess(
                ["--wait", Binary.path, "keys", "create", "ci"], environment: environment,
                executable: "/usr/bin/setsid")
            #expect(await process.wait() == 6)
            #expect(process.error == "error: A newer login is needed\n" && logins.events.count == 1)
        }
    }
}
