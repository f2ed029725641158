import Foundation
import LoopbackServer
import Testing

@Suite("amas task batch")
struct BatchCommandTests {
    /// Runs the command against a server that names each task after its idempotency key and position.
    /// - Parameter overloadedFrom: the position from which the first request is rejected.
    private func run(_ sizes: [Int], overloadedFrom: Int = .max) async throws -> Binary.Outcome {
        let requests = Journal<Int>()
        let server = try LoopbackServer { connection, request in
            let body = try JSONSerialization.jsonObject(with: Data(request.body)) as? [String: Any]
            let (offset, count) = (body?["offset"] as? Int ?? 0, (body?["tasks"] as? [Any])?.count ?? 0)
            let outcomes = (offset..<offset + count).map { position in
                requests.events.isEmpty && position >= overloadedFrom
                    ? #"{"task_id":null,"error":{"status":503,"detail":"overloaded"}}"#
                    : #"{"task_id":"\#(request["idempotency-key"] ?? "")/\#(position)","error":null}"#
            }
            requests.add(count)
            try connection.respondAsAPI(
                headers: ["Content-Type: application/json"], #"{"tasks":[\#(outcomes.joined(separator: ","))]}"#)
            return .keep
        }
        defer { server.stop() }
        let file = FileManager.default.temporaryDirectory.appending(path: "amas-batch-\(UUID())")
        defer { try? FileManager.default.removeItem(at: file) }
        try sizes.map { #"{"title":"\#(String(repeating: "x", count: $0))"}"# }.joined(separator: "\n")
            .write(to: file, atomically: false, encoding: .utf8)
        return try await Binary.run(
            "task", "batch", file.path, "--idempotency-key", "k",
            environment: ["AMAS_URL": server.url(""), "AMAS_TOKEN": "t"])
    }

    @Test("the key of a task does not depend on the sizes of the others", arguments: [1, 900_000])
    func stableKeys(size: Int) async throws {
        let outcome = try await run([size, size, size] + Array(repeating: 1, count: 1_000))
        let expected = (0..<1_003).map { "k-\($0 / 1_000 * 1_000)/\($0 % 1_000)\n" }.joined()
        #expect(outcome.code == 0 && outcome.output == expected, "\(outcome.error)")
    }

    @Test("a task that no request can hold fails alone")
    func tooLarge() async throws {
        let outcome = try await run([1, 5 << 20, 1])
        #expect(outcome.code == 1 && outcome.output == "k-0/0\nk-0/2\n")
        #expect(outcome.error.contains("line 2: the task is too large"))
    }

    @Test("tasks that were rejected for overload are sent again under the same keys")
    func overload() async throws {
        let outcome = try await run([1, 1, 1], overloadedFrom: 1)
        #expect(outcome.code == 0 && outcome.output == "k-0/0\nk-0/1\nk-0/2\n", "\(outcome.error)")
    }
}
