import ClusterState
import JSON
import LoopbackClient
import SwiftProtobuf
import Testing


@Suite("Decisions of people")
struct DecisionTests {
    private func run(_ body: (TestNode, String) async throws -> Void) async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster) { node async throws in
            let step = #""id":"look","agent":"code_analysis","requires_approval":true,"parameters":{"target":"."}"#
            let plan = #"{"steps":[{\#(step)}]}"#
            let task = try await node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"code_analysis","target":".","plan":\#(plan)}"#)
            #expect(task.status == 201)
            let id = try #require(task.json["task_id"]?.stringValue)
            let key = try #require(TaskKey(tenant: "default", id: id))
            let epoch = try #require(cluster.state.task(key)?.record.epoch)
            let names = TaskStarted.with {
                $0.taskID = id
                $0.epoch = epoch
            }
            cluster.apply(.taskStarted(names))
            cluster.apply(
                .taskParked(
                    .with {
                        $0.taskID = id
                        $0.epoch = epoch
                    }))
            try await body(node, "/api/v1/tasks/\(id)")
        }
    }

    @Test("a step waits without a node until somebody approves it")
    func approval() async throws {
        try await run { node, path in
            #expect(try await node.get(path).json["status"]?.stringValue == "waiting_approval")
            let step = try await node.get("\(path)/progress").json["steps"]?.array?.first
            #expect(step?["status"]?.stringValue == "waiting_approval")
            #expect(step?["approval"]?["state"]?.stringValue == "awaited")
            #expect(step?["approval"]?["parameters"]?["target"]?.stringValue == ".", "it is what is decided on")
            #expect(
                step?["approval"]?["asked_at"]?.stringValue != nil && step?["approval"]?["decided_at"]?.isNull == true)
            #expect(try await node.post("\(path)/approve", #"{"step":"other"}"#).fields == ["step"])
            let approved = try await node.post("\(path)/approve", #"{"reason":"looks right"}"#)
            #expect(approved.status == 202 && approved.json["status"]?.stringValue == "executing")
            let after = try await node.get("\(path)/progress").json["steps"]?.array?.first?["approval"]
            #expect(after?["decided_by"]?.stringValue == "operator" && after?["reason"]?.stringValue == "looks right")
            #expect(after?["decided_at"]?.stringValue != nil)
            #expect(try await node.request("POST", "\(path)/reject").status == 409)
        }
    }

    @Test("a decision that is sent twice with a key is one")
    func repetition() async throws {
        try await run { node, path in
            let headers = ["idempotency-key": "k"]
            let body = #"{"step":"look"}"#
            #expect(try await node.post("\(path)/approve", body, headers).status == 202)
            let again = try await node.post("\(path)/approve", body, headers)
            #expect(again.status == 202 && again.headers["idempotency-replayed"] == "true")
        }
    }
}

@Suite("Dead letters")
struct DeadLetterTests {
    @Test("a task that was too late is listed until it runs again or somebody purges it")
    func life() async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster) { node async throws in
            for _ in 0..<2 {
                let body = #"{"title":"late","task_type":"code_analysis","target":".","deadline_seconds":0.05}"#
                #expect(try await node.post("/api/v1/tasks", body).status == 201)
            }
            // Each command takes a millisecond.
            for _ in 0..<50 { cluster.apply(.timersDue(.with { $0.timeMicroseconds = 1_800_000_000_000_000 })) }
            let list = try await node.get("/api/v1/dead-letters?limit=1")
            #expect(list.json["total"]?.integer == 2 && list.headers["link"]?.contains("cursor=") == true)
            let letter = try #require(list.json["dead_letters"]?.array?.first)
            #expect(letter["reason"]?.stringValue == "deadline" && letter["title"]?.stringValue == "late")
            let id = try #require(letter["task_id"]?.stringValue)
            let replayed = try await node.request("POST", "/api/v1/dead-letters/\(id)/replay")
            #expect(replayed.status == 202 && replayed.json["execution_metadata"]?["attempt"]?.integer == 2)
            #expect(try await node.request("POST", "/api/v1/dead-letters/\(id)/replay").status == 404)
            let last = try await node.get("/api/v1/dead-letters").json["dead_letters"]?.array?.first?["task_id"]
            let other = try #require(last?.stringValue)
            #expect(other != id)
            #expect(try await node.request("DELETE", "/api/v1/dead-letters/\(other)").status == 204)
            #expect(try await node.request("DELETE", "/api/v1/dead-letters/\(other)").status == 404)
            #expect(try await node.get("/api/v1/dead-letters").json["total"]?.integer == 0)
            #expect(try await node.get("/api/v1/tasks/\(other)").json["status"]?.stringValue == "failed")
        }
    }
}
