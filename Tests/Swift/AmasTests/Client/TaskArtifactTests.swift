import AgentRuntime
import Foundation
import JSON
import LoopbackServer
import Testing

@testable import CLI
@testable import Node

@Suite("What agents have made")
struct TaskArtifactTests {
    private func task(_ names: [String]) -> JSONValue {
        let artifacts = names.map { JSONValue.object(["name": .string($0), "content": .string("of \($0)")]) }
        return ["task_id": "t1", "agent_results": ["step": ["artifacts": .array(artifacts)]]]
    }

    @Test("is named with the task, and written into a folder over nothing that is there")
    func written() async throws {
        let body = String(decoding: try AgentJSON.encode(task(["openapi.yaml", "../../secret"])), as: UTF8.self)
        let server = try LoopbackServer { connection, _ in
            try connection.respondAsAPI(200, body)
            return .keep
        }
        defer { server.stop() }
        let folder = NSTemporaryDirectory() + "amas-artifacts-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: folder) }
        func get() async throws -> Binary.Outcome {
            try await Binary.run("task", "get", "t1", "--artifacts", folder, "--url", server.url(""))
        }
        let first = try await get()
        #expect(first.code == 0, "\(first.error)")
        #expect(first.output.contains("openapi.yaml, document..-..-secret (amas task get t1 --artifacts DIR"))
        #expect(first.error == "wrote \(folder)/openapi.yaml\nwrote \(folder)/document..-..-secret\n")
        #expect(try String(contentsOfFile: folder + "/openapi.yaml", encoding: .utf8) == "of openapi.yaml")
        let again = try await get()
        #expect(again.code == 1 && again.error.contains("\(folder)/openapi.yaml already exists"))
    }

    @Test("has names that are files of one folder, each once")
    func names() {
        let names = TaskArtifacts(task(["a.md", "a.md", "..", "", "x/y\u{1B}z", ".profile"])).documents.map(\.name)
        #expect(names == ["a.md", "2-a.md", "document..", "document", "x-y-z", "document.profile"])
        #expect(throws: CommandFailure.self) { try TaskArtifacts(task([])).write(to: "/tmp") }
    }
}
