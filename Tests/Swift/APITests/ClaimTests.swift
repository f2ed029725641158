import ClusterState
import JSON
import LoopbackClient
import Synchronization
import Testing

@Suite("Claims of workers")
struct ClaimTests {
    @Test("a claim that does not wait gets all acknowledged steps from a node that is behind", arguments: [0, 1, 2])
    func laggingNode(appliedSubmissions: Int) async throws {
        try await TestNode.run { node async throws in
            node.cluster.raiseVersion()
            #expect(try await node.post("/api/v1/agents", #"{"name":"billing","queue":"q"}"#).status == 201)
            var states = [node.cluster.state]
            var submitted: [String] = []
            for _ in 0..<2 {
                let task = try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"billing"}"#)
                submitted.append(try #require(task.json["task_id"]?.stringValue, "\(task.text)"))
                states.append(node.cluster.state)
            }
            let seen = states[appliedSubmissions]
            node.cluster.behaviour.withLock { $0.seen = seen }

            let reply = try await node.post("/api/v1/work/claim", #"{"queues":["q"],"worker":"w","max":2}"#)

            let claimed = reply.json["jobs"]?.array?.compactMap { $0["task_id"]?.stringValue }
            #expect(claimed?.sorted() == submitted.sorted(), "\(reply.text)")
        }
    }

    @Test("a claim that fails after its command was applied releases its step")
    func lostOutcome() async throws {
        try await TestNode.run { node async throws in
            node.cluster.raiseVersion()
            #expect(try await node.post("/api/v1/agents", #"{"name":"billing","queue":"q"}"#).status == 201)
            let task = try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"billing"}"#)
            let key = try #require(TaskKey(tenant: "default", id: task.json["task_id"]?.stringValue ?? ""))
            node.cluster.behaviour.withLock { $0.lostAnswers = 1 }

            let reply = try await node.post("/api/v1/work/claim", #"{"queues":["q"],"worker":"w"}"#)

            #expect(reply.status == 503, "\(reply.text)")
            let state = await node.cluster.waitForTask(key, milliseconds: 60_000) { $0?.status == .pending }
            let job = try #require(state.task(key)?.record.jobs.first)
            #expect(job.claims == 1 && !job.hasLease && job.losses == 0)
        }
    }
}
