import AgentRuntime
import JSON
import LoopbackClient

/// One node whose agents are given tasks as by any client.
struct AgentNode {
    private let nodes: TestNodes
    private let process: BinaryProcess

    /// - Parameter settings: `key=value`, beside those of every test node.
    static func run(_ nodes: TestNodes, _ settings: [String], _ body: (AgentNode) async throws -> Void) async throws {
        let process = try BinaryProcess(
            ["serve", "--config", nodes.file(1)] + settings.flatMap { ["--set", $0] })
        try await nodes.waitUntilReady([1: process])
        try await body(AgentNode(nodes: nodes, process: process))
    }

    /// Everything that the node has logged.
    var log: String { process.error }

    struct Outcome {
        /// The task as the API tells it.
        var task: JSONValue
        var result: AgentResult
    }

    /// Submits a task, and waits for its end.
    func complete(_ assignment: Assignment) async throws -> Outcome {
        let connection = try await RawConnection.open(port: nodes.ports[0].http)
        defer { connection.close() }
        func ask(_ method: String, _ path: String, _ body: JSONValue? = nil) async throws -> JSONValue {
            let text = try body.map { String(decoding: try AgentJSON.encode($0), as: UTF8.self) }
            let reply = try await connection.request(
                method, "/api/v1/tasks" + path, ["Prefer": "wait=30"], body: text, key: TestNodes.key)
            guard (200..<300).contains(reply.status) else {
                throw TestNodes.Failure(description: "\(assignment.target ?? ""): \(reply.text)")
            }
            return try AgentJSON.decode(JSONValue.self, from: reply.body)
        }
        var task = try await ask("POST", "", assignment.body)
        for _ in 0..<10 where !Self.isTerminal(task) {
            task = try await ask("GET", "/\(task["task_id"]?.stringValue ?? "")")
        }
        guard task["status"] == "completed", let result = task["agent_results"]?[assignment.agent.rawValue] else {
            throw TestNodes.Failure(
                description: "\(assignment.body): \(task["status"] ?? .null), \(task["error_details"] ?? .null)")
        }
        return Outcome(task: task, result: try AgentJSON.decode(AgentResult.self, from: AgentJSON.encode(result)))
    }

    private static func isTerminal(_ task: JSONValue) -> Bool {
        ["completed", "failed", "cancelled"].contains(task["status"]?.stringValue)
    }
}
