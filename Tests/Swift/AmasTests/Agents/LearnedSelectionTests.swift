import Foundation
import JSON
import LoopbackClient
import Testing

@Suite("Learned selection on three real nodes")
struct LearnedSelectionTests {
    private func request(_ nodes: TestNodes, _ id: Int, _ path: String, _ body: String? = nil) async throws -> JSONValue
    {
        let connection = try await RawConnection.open(port: try #require(URL(string: nodes.url(id))?.port))
        defer { connection.close() }
        let headers = body != nil && path == "/api/v1/tasks" ? ["Prefer": "wait=30"] : [:]
        let reply = try await connection.request(
            body == nil ? "GET" : "POST", path, headers, body: body, key: TestNodes.key)
        guard reply.status < 300, let json = JSONValue.read(reply.body) else {
            throw TestNodes.Failure(description: reply.text)
        }
        return json
    }

    /// Returns how many of the 60 tasks after the first 100 went to the bad agent.
    private func tasks(of bad: JSONValue, _ nodes: TestNodes) async throws -> Int {
        var count = 0
        for index in 0..<160 {
            let body = #"{"title":"t","task_type":"review","parameters":{"code":"x = 1","filename":"a.py"}}"#
            let task = try await request(nodes, index % 3 + 1, "/api/v1/tasks", body)
            let isBad = task["assigned_agents"] == [bad]
            let path = "/api/v1/tasks/\(task["task_id"]?.stringValue ?? "")/feedback"
            _ = try await request(nodes, index % 3 + 1, path, #"{"score":\#(isBad ? 0.1 : 0.9)}"#)
            if isBad, index >= 100 { count += 1 }
        }
        return count
    }

    @Test("the choice follows feedback, and what was learned survives the leader's death and a restart")
    func feedbackAndFailover() async throws {
        let nodes = try await TestNodes(3)
        var processes = Dictionary(uniqueKeysWithValues: try (1...3).map { ($0, try nodes.serve($0)) })
        defer { for process in processes.values { process.signal(SIGKILL) } }
        try await nodes.waitUntilReady(processes)
        for name in ["one", "two"] {
            let agent = #"{"name":"\#(name)","prompt":"Review.","tools":["markers"],"task_types":["review"]}"#
            _ = try await request(nodes, 1, "/api/v1/agents", agent)
        }
        for id in 2...3 { _ = try await request(nodes, id, "/api/v1/agents/two?consistency=strong") }
        for bad: JSONValue in ["one", "two"] { #expect(try await tasks(of: bad, nodes) < 9) }

        let learned = try await request(nodes, 1, "/api/v1/models")
        #expect(learned["model_version"] == "0.640" && learned["health"] == "healthy")
        let name = try await request(nodes, 1, "/api/v1/cluster")["leader"]
        let leader = try #require((1...3).first { name == .string("node\($0)") })
        processes[leader]?.signal(SIGKILL)
        _ = await processes[leader]?.wait()
        processes[leader] = try nodes.serve(leader)
        try await nodes.waitUntilReady(processes)
        for id in 1...3 {
            #expect(
                await TestNodes.eventually { try await request(nodes, id, "/api/v1/models") == learned }, "node \(id)")
        }
    }
}
