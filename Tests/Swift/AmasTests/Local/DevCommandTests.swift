import Foundation
import Glibc
import JSON
import Testing

@Suite("amas dev")
struct DevCommandTests {
    private func status(_ url: String, _ headers: String...) async throws -> String {
        let arguments =
            ["-s", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}", url] + headers.flatMap { ["-H", $0] }
        let curl = try BinaryProcess(arguments, executable: "/usr/bin/curl")
        _ = await curl.wait()
        return curl.output
    }

    @Test("other commands find it, and its tasks, key and login survive a kill")
    func restart() async throws {
        let user = try LocalUser()
        let first = try await user.dev("--no-postgres").process
        let key = try String(contentsOfFile: user.devData + "/api-key", encoding: .utf8)
        #expect(!first.output.contains(key.dropLast()) && first.output.contains("analytics"))
        let id = try #require(
            try await user.amas("run", "code_analysis", ".", "-o", "json").json?["task_id"]?.stringValue)
        first.signal(SIGKILL)
        _ = await first.wait()
        // The file that it left behind must not be used.
        #expect(try await user.amas("task", "list").code == 2)

        let second = try await user.dev("--no-postgres").process
        #expect(try await user.amas("task", "get", id, "-o", "json").json?["status"] == "completed")
        #expect(try String(contentsOfFile: user.devData + "/api-key", encoding: .utf8) == key)
        let login = try await user.amas("login", "admin", "--password-file", user.devData + "/admin-password")
        #expect(login.code == 0, "\(login.error)")
        #expect(try await user.amas("run", "code_analysis", ".", "-o", "json").json?["created_by"] == "admin")
        second.signal(SIGINT)
        #expect(await second.wait() == 0)
        // The login names a node that has stopped.
        let afterwards = try await user.amas("run", "code_analysis", ".")
        #expect(afterwards.code == 0, "\(afterwards.error)")
    }

    @Test("amas run reads the caller's directory, inside or outside the node's workspace")
    func otherDirectory() async throws {
        let user = try LocalUser()
        let dev = try await user.dev("--no-postgres").process
        defer { dev.signal(SIGKILL) }
        for directory in [user.project + "/inner", user.home + "/outer"] {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            try "package main\n".write(toFile: directory + "/main.go", atomically: true, encoding: .utf8)
            let outcome = try await user.amas("run", "code_analysis", ".", in: directory)
            #expect(outcome.output.contains("Go") && !outcome.output.contains("Python"), "\(outcome.error)")
        }
        #expect(try await user.amas("task", "list", "-o", "json").json?["total"] == 1)
    }

    @Test("it refuses other Host headers, requests without a key, and a second start")
    func guards() async throws {
        let user = try LocalUser()
        let (dev, url) = try await user.dev("--no-postgres", "--workspace", user.home)
        defer { dev.signal(SIGKILL) }
        for host in ["localhost", "LOCALHOST:8000", "127.0.0.1", "[::1]:1"] {
            #expect(try await status(url + "/readyz", "Host: \(host)") == "200")
        }
        for host in ["example.org", "localhost.example.org", "127.0.0.1:80.example.org"] {
            #expect(try await status(url + "/readyz", "Host: \(host)") == "403")
            #expect(
                try await status(url + "/api/v1/ws", "Host: \(host)", "Connection: Upgrade", "Upgrade: websocket")
                    == "403")
        }
        #expect(try await status(url + "/api/v1/tasks") == "401")
        let secret = try await user.amas(
            "task", "submit", "--type", "code_analysis", "--target", user.devData + "/api-key")
        #expect(secret.code == 2 && secret.error.contains("outside the workspace"), "\(secret.error)")
        #expect(try await user.amas("serve").error.contains("amas dev"))
        let again = try await user.amas("dev", "--port", "0")
        #expect(again.code == 1 && again.error.contains("already running"), "\(again.error)")
    }

    @Test("provider keys in the environment are used only with --providers-from-env")
    func providers() async throws {
        let (user, variables) = (try LocalUser(), ["GROQ_API_KEY": "sample-key"])
        let plain = try await user.dev("--no-postgres", with: variables).process
        #expect(plain.output.contains("none; add --providers-from-env to use GROQ_API_KEY"))
        plain.signal(SIGTERM)
        #expect(await plain.wait() == 0)
        let enabled = try await user.dev("--no-postgres", "--providers-from-env", with: variables).process
        #expect(enabled.output.contains(/Providers +groq\n/) && !enabled.output.contains("sample-key"))
    }

    @Test("its PostgreSQL serves analytics, stops when it is killed, and keeps its data")
    func postgres() async throws {
        let user = try LocalUser()
        let pidFile = user.devData + "/postgres/data/postmaster.pid"
        for (count, signal) in [(1, SIGKILL), (2, SIGTERM)] {
            let (dev, url) = try await user.dev()
            let key = try String(contentsOfFile: user.devData + "/api-key", encoding: .utf8).dropLast()
            #expect(try await user.amas("run", "code_analysis", ".").code == 0)
            #expect(try await status(url + "/api/v1/analytics/tasks", "Authorization: Bearer \(key)") == "200")
            #expect(try await user.amas("task", "list", "-o", "json").json?["total"] == .integer(Int64(count)))
            #expect(FileManager.default.fileExists(atPath: pidFile))
            dev.signal(signal)
            _ = await dev.wait()
            #expect(await TestNodes.eventually { !FileManager.default.fileExists(atPath: pidFile) })
        }
    }
}
