import AgentRuntime
import Foundation
import Glibc
import JSON
import LoopbackServer
import Testing

@Suite("Submitting a task")
struct SubmissionTests {
    /// What a command has sent, with its path before it.
    private func sent(_ arguments: [String]) async throws -> (outcome: Binary.Outcome, requests: [String]) {
        let seen = Journal<String>()
        let server = try LoopbackServer { connection, request in
            guard request.target != "/api/v1/agents" else {
                let parameter = #"{"name":"resources","schema":{"type":"string"}}"#
                try connection.respondAsAPI(200, #"{"agents":[{"task_types":["x"],"parameters":[\#(parameter)]}]}"#)
                return .keep
            }
            seen.add("\(request.target) \(request.text)")
            try connection.respondAsAPI(201, #"{"task_id":"t1"}"#)
            return .keep
        }
        defer { server.stop() }
        let outcome = try await Binary.run(["task"] + arguments + ["--url", server.url("")])
        return (outcome, seen.events)
    }

    private func file(_ text: String) throws -> String {
        let path = NSTemporaryDirectory() + "amas-task-" + UUID().uuidString
        try Data(text.utf8).write(to: URL(fileURLWithPath: path))
        return path
    }

    @Test("JSON for an agent's text goes as it was written; whole numbers and flags go as such")
    func parameters() async throws {
        let resources = #"{"orders": {"total": "number", "id": 1.10}}"#
        let given = ["resources=\(resources)", "question=1987", "version=1.10", "scan_ports=true", "port=007", "a=b=c"]
        let (outcome, requests) = try await sent(["submit", "--type", "x"] + given.flatMap { ["--parameter", $0] })
        #expect(outcome.code == 0, "\(outcome.error)")
        let request = try #require(requests.first)
        let body = String(request.drop { $0 != "{" })
        let expected: JSONValue = [
            "resources": .string(resources), "question": 1987, "version": "1.10", "scan_ports": true, "port": "007",
            "a": "b=c",
        ]
        #expect(JSONValue.decoding(body)?["parameters"] == expected)
    }

    @Test("every option becomes the field that the API has for it")
    func fields() async throws {
        let (outcome, requests) = try await sent([
            "submit", "--type", "x", "--target", "Sources", "--description", "closely", "--deadline", "1.5",
            "--max-attempts", "2", "--budget-usd", "0.25", "--depends-on", "task_1", "--after", "task_2", "--hold",
        ])
        #expect(outcome.code == 0, "\(outcome.error)")
        #expect(
            requests == [
                #"/api/v1/tasks {"auto_execute":false,"budget_usd":0.25,"deadline_seconds":1.5,"#
                    + #""depends_on":["task_1","task_2"],"description":"closely","max_attempts":2,"target":"Sources","#
                    + #""task_type":"x","title":"x Sources"}"#
            ])
    }

    @Test("a file goes as it is, plan and all, and nothing beside it")
    func wholeTask() async throws {
        let text = #"{"title": "t", "task_type": "x",  "plan": {"steps": [{"id": "b", "agent": "a"}]}}"#
        let path = try file(text)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let (outcome, requests) = try await sent(["submit", "--file", path])
        #expect(outcome.code == 0 && requests == ["/api/v1/tasks \(text)"], "\(outcome.error)")
        let both = try await sent(["submit", "--file", path, "--priority", "1", "--description", "d"])
        #expect(both.outcome.code == 2 && both.requests.isEmpty)
        #expect(both.outcome.error.contains("--file describes the whole task: set description, priority in the file"))
    }

    @Test("a held task is run by its id")
    func execute() async throws {
        let (outcome, requests) = try await sent(["execute", "t1"])
        #expect(outcome.code == 0 && requests == ["/api/v1/tasks/t1/execute {}"], "\(outcome.error)")
    }

    @Test("a task is read from a pipe as from a file")
    func pipe() async throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("amas-\(UUID().uuidString)").path
        try #require(mkfifo(path, 0o600) == 0)
        defer { unlink(path) }
        let body = #"{"title":"from a pipe","target":"."}"#
        let writer = Thread { try? body.write(to: URL(fileURLWithPath: path), atomically: false, encoding: .utf8) }
        writer.start()
        let (outcome, requests) = try await sent(["submit", "--file", path])
        #expect(outcome.code == 0, "\(outcome)")
        #expect(requests == ["/api/v1/tasks \(body)"])
    }
}
