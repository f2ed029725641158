import ClusterState
import JSON
import LoopbackClient
import Testing

@Suite("Versions of workers")
struct WorkerVersionTests {
    private func submit(on node: TestNode) async throws -> String {
        #expect(try await node.post("/api/v1/agents", #"{"name":"billing","queue":"q"}"#).status == 201)
        let task = try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"billing"}"#)
        return try #require(task.json["task_id"]?.stringValue, "\(task.text)")
    }

    private func claim(_ version: String) -> String { #"{"queues":["q"],"worker":"w","version":"\#(version)"}"# }

    @Test("what needs versions is refused until all nodes have them")
    func beforeUpgrade() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion(to: ClusterState.workerVersionsSince - 1)
        try await TestNode.run(cluster: cluster) { node async throws in
            let id = try await submit(on: node)
            let jobs = try await node.post(
                "/api/v1/work/claim", #"{"queues":["q"],"worker":"w","features":["dry_replay"]}"#)
            let job = try #require(jobs.json["jobs"]?.array?.first)
            #expect(job["features"]?.array?.isEmpty == true)
            let lease = try #require(job["lease"]?.stringValue)
            let requests = [
                "work/claim": claim("v1"), "queues/q/rollback": "{}", "tasks/\(id)/move": #"{"version":"v1"}"#,
                "tasks/\(id)/resume": #"{"version":"v1"}"#,
                "work/complete": #"{"lease":"\#(lease)","error":{"message":"m","diverged":true}}"#,
            ]
            for (path, body) in requests {
                let reply = try await node.post("/api/v1/\(path)", body)
                #expect(reply.status == 409 && reply.text.contains("needs state machine version 13"), "\(reply.text)")
            }
        }
    }

    @Test("a version has 1 to 128 characters of a fixed set")
    func names() async throws {
        try await TestNode.run { node async throws in
            node.cluster.raiseVersion()
            let longest = String(repeating: "a", count: 128)
            for version in [longest, "org/app:1.2_3+4-X@sha"] {
                #expect(try await node.post("/api/v1/work/claim", claim(version)).status == 204)
            }
            for version in ["", "-v", "a b", "é", longest + "a"] {
                #expect(try await node.post("/api/v1/work/claim", claim(version)).status == 422, "\(version)")
            }
        }
    }

    @Test("a worker of another version adds no log entry, and gets no dry replay unless it supports them")
    func otherVersion() async throws {
        try await TestNode.run { node async throws in
            node.cluster.raiseVersion()
            let id = try await submit(on: node)
            let jobs = try await node.post("/api/v1/work/claim", claim("v1"))
            let lease = try #require(jobs.json["jobs"]?.array?.first?["lease"]?.stringValue)
            #expect(
                try await node.post("/api/v1/work/complete", #"{"lease":"\#(lease)","release":true}"#).status == 204)
            let revision = node.cluster.state.revision
            #expect(try await node.post("/api/v1/work/claim", claim("v2")).status == 204)
            #expect(node.cluster.state.revision == revision)
            let refused = try await node.post("/api/v1/tasks/\(id)/move", #"{"version":"v2"}"#)
            #expect(refused.status == 409 && refused.text.contains("supports dry replays"))
        }
    }
}
