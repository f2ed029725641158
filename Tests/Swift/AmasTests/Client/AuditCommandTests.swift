import Foundation
import LoopbackServer
import Testing

@Suite("amas audit")
struct AuditCommandTests {
    /// The first record of a chain, and its hash.
    private static let line = """
        {"number":1,"time_us":1000000000007,"revision":281474976710659,"tenant":"default","actor":"alice",\
        "action":"task.create","resource":"task/a","result":"done","count":1,"address":"10.0.0.1",\
        "request_id":"r1","details":""}
        """
    private static let hash = "2a351f01ca57e701c3b5935d3cae019e5ad11a35818949f4bd50284a5f0f8c3b"

    private func run(_ arguments: [String], answer: String) async throws -> Binary.Outcome {
        let server = try LoopbackServer { connection, _ in
            try connection.respondAsAPI(200, headers: ["Content-Type: application/json"], answer)
            return .keep
        }
        defer { server.stop() }
        return try await Binary.run(["audit"] + arguments, environment: ["AMAS_URL": server.url("")])
    }

    private func page(_ line: String) -> String {
        let record = "\(line.dropLast()),\"occurred_at\":\"1970-01-12T13:46:40.000Z\",\"hash\":\"\(Self.hash)\"}"
        return "{\"records\":[\(record)],\"total\":1,\"next_cursor\":null}"
    }

    @Test("an export has each record as it was hashed, and ends where one was changed")
    func export() async throws {
        let sound = try await run(["export"], answer: page(Self.line))
        #expect(sound.code == 0 && sound.output == Self.line + "\n", "\(sound)")
        #expect(sound.error.contains("1:\(Self.hash)"))
        let forged = try await run(["export"], answer: page(Self.line.replacing("alice", with: "mallory")))
        #expect(forged.code == 1 && forged.output.isEmpty && forged.error.contains("record 1 "), "\(forged)")
    }

    @Test("an export escapes line separators, keeps other invisible characters, and can still be verified")
    func exportOfInvisibleCharacters() async throws {
        let line = Self.line.replacing("task/a", with: "a\u{2028}\u{200B}\\\\u2029")
        let hash = "15f6adbbee2a253d1125222c53253d819934155644e63d169b91c40de07e0968"
        let export = try await run(["export"], answer: page(line).replacing(Self.hash, with: hash))
        #expect(export.output == line.replacing("\u{2028}", with: "\\u2028") + "\n", "\(export)")
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("amas-\(UUID().uuidString)").path
        try export.output.write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(try await Binary.run("audit", "verify", "--file", path, "--head", "1:\(hash)").code == 0)
    }

    @Test("an export goes on only from a record that the cluster has")
    func exportAfter() async throws {
        let other = String(repeating: "0", count: 64)
        for (after, code) in [("1", Int32(0)), ("1:\(Self.hash)", 0), ("1:\(other)", 1), ("2:\(other)", 1)] {
            let outcome = try await run(["export", "--after", after], answer: page(Self.line))
            #expect(outcome.code == code && outcome.output.isEmpty, "\(after): \(outcome)")
        }
    }

    @Test("an export does not take a gap of more than a page for the chain's end")
    func exportOfGap() async throws {
        let (old, new) = (page(Self.line), page(Self.line.replacing("\"number\":1", with: "\"number\":5000")))
        let server = try LoopbackServer { connection, request in
            try connection.respondAsAPI(200, request.target.contains("cursor") ? old : new)
            return .keep
        }
        defer { server.stop() }
        let outcome = try await Binary.run("audit", "export", "--url", server.url(""))
        #expect(outcome.code == 1 && outcome.error.contains("record 2 is missing"), "\(outcome)")
    }

    @Test("the first broken record is named, and is exit code 1")
    func verify() async throws {
        let sound = #"{"sound":true,"sound_records":12,"checkpoints":2,"first_broken":null,"detail":null}"#
        #expect(try await run(["verify"], answer: sound).code == 0)
        let broken = #"{"sound":false,"sound_records":6,"first_broken":7,"detail":"record 7 is missing"}"#
        let outcome = try await run(["verify"], answer: broken)
        #expect(outcome.code == 1 && outcome.error.contains("record 7 is missing"))
    }

    /// Texts, what becomes of them, and what is said about it.
    static let files: [(String, Int32, String)] = [
        (line + "\n", 3, "no checkpoint"), (line, 3, "no checkpoint"),
        (line.replacing("\"number\":1", with: "\"number\":2"), 1, "record 1 is missing"),
        (line + "\n" + line, 1, "did not write record 1 at this position"), ("{}", 1, "is not a valid record"),
    ]

    @Test("a file is checked without the cluster", arguments: files)
    func file(_ text: String, _ code: Int32, _ message: String) async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("amas-\(UUID().uuidString)").path
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let outcome = try await Binary.run("audit", "verify", "--file", path)
        #expect(outcome.code == code && outcome.error.contains(message), "\(outcome)")
    }

    @Test("a file that does not have the record that somebody knows was made anew, or cut")
    func head() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("amas-\(UUID().uuidString)").path
        try Self.line.write(toFile: path, atomically: true, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let other = String(repeating: "0", count: 64)
        for (head, code) in [("1:\(Self.hash)", Int32(0)), ("1:\(other)", 1), ("2:\(other)", 1)] {
            let outcome = try await Binary.run("audit", "verify", "--file", path, "--head", head)
            #expect(outcome.code == code, "\(head): \(outcome)")
        }
    }

    @Test("the last records are a table, the newest at the end")
    func tail() async throws {
        let seen = Journal<String>()
        let answer = page(Self.line)
        let server = try LoopbackServer { connection, request in
            seen.add(request.target)
            try connection.respondAsAPI(200, answer)
            return .keep
        }
        defer { server.stop() }
        let outcome = try await Binary.run(
            "audit", "tail", "-n", "5", "--action", "task.create", "--url", server.url(""))
        #expect(outcome.code == 0 && outcome.output.contains("alice") && outcome.output.contains("task/a"))
        #expect(seen.events == ["/api/v1/audit?limit=5&action=task.create"])
    }
}
