import TestSupport
import Testing
import TextEncoding

@testable import Node

@Suite("Usage")
struct UsageTests {
    private static let commands: [[String]] = [
        [], ["init"], ["serve"], ["task"], ["task", "submit"], ["task", "execute"], ["task", "get"],
        ["task", "watch"], ["task", "list"], ["task", "cancel"], ["task", "explain"], ["task", "approve"],
        ["task", "reject"], ["task", "logs"], ["task", "resume"], ["task", "errors"], ["task", "data"],
        ["agents"], ["agents", "list"], ["agents", "show"], ["agents", "create"], ["agents", "delete"],
        ["dead-letters"], ["dead-letters", "list"], ["dead-letters", "replay"], ["dead-letters", "purge"],
        ["cluster"], ["cluster", "settings"], ["cluster", "status"], ["cluster", "add"], ["cluster", "promote"],
        ["cluster", "remove"], ["cluster", "replace"], ["cluster", "drain"], ["cluster", "transfer-leadership"],
        ["recover-quorum"], ["certs"], ["certs", "authority"], ["certs", "node"], ["certs", "inspect"],
        ["config"], ["pii"], ["pii", "scan"], ["pii", "redact"],
        ["config", "check"], ["config", "settings"], ["version"], ["login"], ["logout"], ["doctor"],
        ["users"], ["users", "list"], ["users", "create"], ["users", "change"], ["users", "remove"],
        ["keys"], ["keys", "list"], ["keys", "create"], ["keys", "remove"],
    ]

    @Test("every command explains itself", arguments: commands)
    func help(command: [String]) async throws {
        let outcome = try await Binary.run(command + ["--help"])
        #expect(outcome.code == 0)
        #expect(outcome.output.contains("USAGE: amas \(command.joined(separator: " "))".trimmed))
        #expect(outcome.error.isEmpty)
    }

    @Test(
        "wrong usage is exit code 2, said on the standard error",
        arguments: [
            ["nonsense"], ["task", "submit"], ["task", "get"], ["task", "list", "--timeout", "0"],
            ["task", "get", "t", "-o", "xml"], ["task", "resume", "--url", "http://127.0.0.1:1"],
            ["task", "resume", "t", "--dead-letters", "--url", "http://127.0.0.1:1"],
            ["task", "cancel", "--dry-run", "--url", "http://127.0.0.1:1"],
            ["task", "cancel", "t", "--type", "x", "--url", "http://127.0.0.1:1"],
            ["task", "cancel", "--type", "", "--url", "http://127.0.0.1:1"],
            ["task", "cancel", "--status", "failed", "--url", "http://127.0.0.1:1"],
            ["task", "cancel", "--since", "yesterday", "--url", "http://127.0.0.1:1"],
            ["task", "errors", "--since", "yesterday", "--url", "http://127.0.0.1:1"],
            ["task", "submit", "--type", "x", "--url", "http://127.0.0.1:1", "--parameter", "novalue"],
            ["task", "submit", "--url", "http://127.0.0.1:1", "--file", "/no/such"],
            ["task", "submit", "--type", "x", "--hold", "--wait", "--url", "http://127.0.0.1:1"],
            ["task", "list"], ["agents", "create", "--name", "n"], ["dead-letters", "replay"],
            ["cluster", "settings", "tasks_per_user", "--url", "http://127.0.0.1:1"],
            ["cluster", "settings", "tasks_per_user=many", "--url", "http://127.0.0.1:1"], ["cluster", "add", "4"],
            ["cluster", "remove"],
            ["cluster", "replace", "3", "--url", "http://127.0.0.1:1"],
            ["cluster", "replace", "3", "--incarnation", "1", "--with", "4", "--url", "http://127.0.0.1:1"],
            ["task", "list", "--url", "ftp://x"], ["task", "list", "--url", "http://x", "--token-file", "/no/such"],
            ["certs", "node", "--directory", "/tmp", "--id", "one"], ["doctor"], ["logout"],
            ["users", "create", "ann", "--no-password", "--url", "http://127.0.0.1:1"],
            ["users", "change", "ann", "--url", "http://127.0.0.1:1"],
            ["keys", "create", "ci", "--days", "0", "--url", "http://127.0.0.1:1"],
        ])
    func misuse(arguments: [String]) async throws {
        let outcome = try await Binary.run(arguments)
        #expect(outcome.code == 2, "\(outcome.error)")
        #expect(outcome.output.isEmpty)
        #expect(!outcome.error.isEmpty)
    }

    @Test(
        "an id that no node can have is refused with the value, not sent",
        arguments: [
            ["add", "ID", "--peer", "127.0.0.1:1"], ["remove", "ID"], ["promote", "ID"], ["drain", "ID"],
            ["replace", "ID", "--incarnation", "a1"], ["replace", "1", "--with", "ID", "--peer", "127.0.0.1:1"],
            ["transfer-leadership", "ID"],
        ], ["0", "1000001", "18446744073709551615"])
    func memberIDs(command: [String], id: String) async throws {
        let arguments = command.map { $0 == "ID" ? id : $0 }
        let outcome = try await Binary.run(["cluster"] + arguments + ["--url", "http://127.0.0.1:1"])
        #expect(outcome.code == 2, "\(outcome.error)")
        #expect(outcome.error.contains("'\(id)'") && outcome.error.contains("an ID must be from 1 to 1000000"))
    }

    @Test("a URL without a scheme is told what to add")
    func scheme() async throws {
        let outcome = try await Binary.run("task", "list", "--url", "localhost:8080")
        #expect(outcome.code == 2)
        #expect(outcome.error == "error: localhost:8080 has no scheme: use http://localhost:8080\n")
    }

    @Test("each shell gets its completion", arguments: ["bash", "zsh", "fish"])
    func completion(shell: String) async throws {
        let outcome = try await Binary.run("--generate-completion-script", shell)
        #expect(outcome.code == 0)
        #expect(outcome.output.contains("inspect") && outcome.output.contains("token-file"))
    }

    @Test("the completion for bash is a script that bash takes")
    func bash() async throws {
        let script = try await Binary.run("--generate-completion-script", "bash").output
        // The script is longer than one argument may be.
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        try DurableFile.write(Array(script.utf8), to: "\(folder.path)/amas.bash", mode: 0o600, force: false)
        let check = try BinaryProcess(["-n", "\(folder.path)/amas.bash"], executable: "/bin/bash")
        #expect(await check.wait() == 0, "\(check.error)")
    }

    @Test("the version is printed alike by the flag and the command")
    func version() async throws {
        let flag = try await Binary.run("--version")
        let command = try await Binary.run("version")
        #expect(flag.output == command.output && flag.code == 0 && command.code == 0)
        let lines = command.output.split(separator: "\n")
        #expect(lines.count == 2 && lines.first == Version.text[...])
        #expect(lines.last?.wholeMatch(of: /commit ([0-9a-f]{40}(-dirty)?|unknown)/) != nil)
    }

    @Test("an endpoint that nobody listens on is exit code 1 and one line")
    func nobody() async throws {
        let outcome = try await Binary.run("task", "list", "--url", "http://127.0.0.1:1")
        #expect(outcome.code == 1)
        #expect(outcome.error.hasPrefix("error: http://127.0.0.1:1/: Failed to connect to 127.0.0.1 port 1"))
        #expect(outcome.error.split(separator: "\n").count == 1)
    }

    @Test("certificates: made, not made twice, looked at")
    func certificates() async throws {
        let folder = try TemporaryFolder()
        let directory = folder.path
        #expect(try await Binary.run("certs", "authority", "--cluster", "c", "--directory", directory).code == 0)
        let again = try await Binary.run("certs", "authority", "--cluster", "c", "--directory", directory)
        #expect(again.code == 1)
        #expect(again.error.contains("--force"))
        let node = try await Binary.run("certs", "node", "--directory", directory, "--id", "3", "--name", "localhost")
        #expect(node.output == "\(directory)/node-3.crt\n")
        let report = try await Binary.run("certs", "inspect", "--directory", directory)
        #expect(report.code == 0)
        #expect(report.output.contains("node-3") && report.output.contains("ca"))
        #expect(try await Binary.run("certs", "inspect", "--directory", directory + "/none").code == 1)
    }
}
