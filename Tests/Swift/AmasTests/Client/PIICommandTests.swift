import Foundation
import Testing

@Suite("amas pii")
struct PIICommandTests {
    private func run(_ command: String, on text: String) async throws -> (outcome: Binary.Outcome, file: String) {
        let file = FileManager.default.temporaryDirectory.appending(path: "scan-\(UUID()).txt").path
        try Data(text.utf8).write(to: URL(fileURLWithPath: file))
        defer { try? FileManager.default.removeItem(atPath: file) }
        return (try await Binary.run("pii", command, file), file)
    }

    @Test("each finding is a line with its place, masked, and any is exit code 1")
    func findings() async throws {
        let (outcome, file) = try await run("scan", on: "nothing\ncard 4111111111111111\n\nat john@example.com\n")
        #expect(outcome.code == 1)
        #expect(outcome.output == "\(file):2: credit_card ****1111\n\(file):4: email ****.com\n")
        #expect(outcome.error == "error: 2 findings\n")
    }

    @Test("a clean text says nothing, and stays as it is")
    func clean() async throws {
        let text = "version 1.2.3.4 at 127.0.0.1, order 4111111111111112"
        let scan = try await run("scan", on: text).outcome
        #expect(scan.code == 0 && scan.output.isEmpty && scan.error.isEmpty)
        let redaction = try await run("redact", on: text).outcome
        #expect(redaction.code == 0 && redaction.output == text && redaction.error.isEmpty)
    }

    @Test("what comes through a pipe in many parts is redacted as a whole, and its lines are counted through")
    func pipe() async throws {
        // Longer than what is read at once, and cut somewhere in a line.
        let lines = "awk 'BEGIN { while (n++ < 4000) print \"line\", n, \"was paid with 4111111111111111\" }'"
        func read(_ command: String) async throws -> Binary.Outcome {
            let shell = try BinaryProcess(["-c", "\(lines) | '\(Binary.path)' pii \(command)"], executable: "/bin/sh")
            let code = await shell.wait()
            return Binary.Outcome(code: code, output: shell.output, error: shell.error)
        }
        let redaction = try await read("redact")
        #expect(redaction.code == 0)
        #expect(redaction.output == (1...4000).map { "line \($0) was paid with <CREDIT_CARD>\n" }.joined())
        let scan = try await read("scan")
        #expect(scan.output == (1...4000).map { "-:\($0): credit_card ****1111\n" }.joined())
    }

    @Test("what cannot be read is a mistake of usage", arguments: ["scan", "redact"])
    func unreadable(_ command: String) async throws {
        #expect(try await Binary.run("pii", command, "/no/such/file").code == 2)
    }

    @Test("an output that is full is no success")
    func fullOutput() async throws {
        let shell = try BinaryProcess(
            ["-c", "echo some words | '\(Binary.path)' pii redact >/dev/full"], executable: "/bin/sh")
        #expect(await shell.wait() == 1)
    }
}
