import ClusterState
import JSON
import LoopbackClient
import Synchronization
import Testing


@Suite("Agents")
struct AgentTests {
    private static let reviewer =
        #"{"name":"Ada's reviewer","prompt":"Review.","tools":["functions","secrets"],"task_types":["ada_review"]}"#

    private func run(_ body: (TestNode) async throws -> Void) async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster, body)
    }

    @Test("those that AMAS brings are listed with their tools and what they take")
    func builtIn() async throws {
        try await TestNode.run { node async throws in
            let list = try await node.get("/api/v1/agents")
            #expect(list.json["total"]?.integer == 12 && list.json["agents"]?.array?.count == 12)
            let agent = try await node.get("/api/v1/agents/security_expert").json
            #expect(agent["built_in"]?.bool == true && agent["tools"]?.array?.isEmpty == false)
            #expect(agent["needs_one_of"]?.array?.isEmpty == false && agent["prompt"] == nil)
            #expect(try await node.get("/api/v1/agents/nobody").status == 404)
        }
    }

    @Test("one made of their tools gets tasks of its types at once, is changed by whoever knows its version, and goes")
    func life() async throws {
        try await run { node async throws in
            let made = try await node.post("/api/v1/agents", Self.reviewer)
            #expect(made.status == 201 && made.headers["location"] == "/api/v1/agents/ada_s_reviewer")
            #expect(made.json["version"]?.integer == 1 && made.json["created_by"]?.stringValue == "operator")
            let task = try await node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"ada_review","target":"."}"#)
            #expect(task.status == 201)
            #expect(task.json["assigned_agents"]?.array?.first?.stringValue == "ada_s_reviewer")
            #expect(
                task.json["execution_metadata"]?["selection"]?.array?.first?.stringValue
                    == "ada_s_reviewer takes ada_review")

            let path = "/api/v1/agents/ada_s_reviewer"
            let old = try #require(made.headers["etag"])
            let changed = try await node.request("PATCH", path, ["if-match": old], body: #"{"prompt":"Review twice."}"#)
            #expect(changed.status == 200 && changed.json["version"]?.integer == 2)
            #expect(changed.json["name"]?.stringValue == "Ada's reviewer")
            #expect(try await node.request("PATCH", path, ["if-match": old], body: #"{"prompt":"x"}"#).status == 412)
            #expect(try await node.request("DELETE", path).status == 204)
            #expect(try await node.get(path).status == 404)
            #expect(try await node.request("DELETE", path).status == 404)
        }
    }

    @Test("one that was made on another node a moment ago gets tasks here too")
    func otherNode() async throws {
        try await run { node async throws in
            let before = node.cluster.state
            #expect(try await node.post("/api/v1/agents", Self.reviewer).status == 201)
            node.cluster.behaviour.withLock { $0.seen = before }
            let task = try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"ada_review","target":"."}"#)
            #expect(task.status == 201, "\(task.text)")
            #expect(task.json["assigned_agents"]?.array?.first?.stringValue == "ada_s_reviewer")
        }
    }

    @Test("one for a type that AMAS has gets the tasks that name it, and takes nobody's away")
    func precedence() async throws {
        try await run { node async throws in
            let body = Self.reviewer.replacing("ada_review", with: "code_review")
            let made = try await node.post("/api/v1/agents", body)
            #expect(made.status == 201)
            #expect(made.text.contains(#""behind":[{"task_type":"code_review","agent_id":"code_analysis"}]"#))
            func agents(_ more: String) async throws -> HTTPReply {
                try await node.post("/api/v1/tasks", #"{"title":"t","task_type":"code_review","target":"."\#(more)}"#)
            }
            let task = try await agents("")
            #expect(task.json["assigned_agents"]?.array?.map(\.stringValue) == ["code_analysis"])
            let reasons = task.json["execution_metadata"]?["selection"]?.array?.compactMap(\.stringValue)
            #expect(reasons?.last == "ada_s_reviewer takes it too, and gets the tasks that name it")
            let named = try await agents(#","agents":["ada_s_reviewer"]"#)
            #expect(named.json["assigned_agents"]?.array?.map(\.stringValue) == ["ada_s_reviewer"])
        }
    }

    @Test("task types are plain names", arguments: ["We ird!<b>", "a-b", "Review"])
    func taskTypes(type: String) async throws {
        try await run { node async throws in
            let body = Self.reviewer.replacing("ada_review", with: type)
            #expect(try await node.post("/api/v1/agents", body).fields == ["task_types"])
        }
    }

    @Test("what is wrong with one is named, and ours can be neither taken over nor changed")
    func refusals() async throws {
        try await run { node async throws in
            #expect(
                try await node.post("/api/v1/agents", "{}").fields.sorted() == [
                    "agent_id", "name", "prompt", "task_types", "tools",
                ])
            let wrong = try await node.post(
                "/api/v1/agents",
                #"{"agent_id":"No!","name":"n","prompt":7,"tools":["shell"],"task_types":[""],"colour":"red"}"#)
            #expect(wrong.status == 422 && wrong.fields == ["colour"])
            let rest = try await node.post(
                "/api/v1/agents", #"{"agent_id":"No!","name":"n","prompt":7,"tools":["shell"],"task_types":[""]}"#)
            #expect(rest.fields.sorted() == ["agent_id", "prompt", "task_types", "tools"])
            let ours = Self.reviewer.replacing(#"{"name""#, with: #"{"agent_id":"data_agent","name""#)
            #expect(try await node.post("/api/v1/agents", ours).fields == ["agent_id"])
            #expect(try await node.request("PATCH", "/api/v1/agents/data_agent", body: "{}").status == 409)
            #expect(try await node.post("/api/v1/agents", Self.reviewer).status == 201)
            #expect(try await node.post("/api/v1/agents", Self.reviewer).status == 201, "a repetition is harmless")
            let other = Self.reviewer.replacing("Review.", with: "Other.")
            #expect(try await node.post("/api/v1/agents", other).status == 409)
        }
    }
}
