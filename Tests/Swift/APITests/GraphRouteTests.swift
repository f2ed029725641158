import JSON
import LoopbackClient
import LoopbackServer
import Testing

@Suite("Graph analytics over HTTP")
struct GraphRouteTests {
    private let path = "/api/v1/analytics/graph"

    @Test("invalid queries are refused by field, and without PostgreSQL valid ones get 503")
    func refusals() async throws {
        try await TestNode.run { node async throws in
            for (query, field) in [
                ("dependencies", "task_id"), ("dependencies?task_id=", "task_id"), ("affinity?depth=2", "depth"),
                ("dependencies?task_id=t&direction=up", "direction"), ("affinity?limit=1001", "limit"),
                ("affinity?from=2999-01-01T00:00:00Z", "from"), ("affinity?to=today", "to"),
            ] {
                let reply = try await node.get("\(path)/\(query)")
                #expect(reply.status == 400 && reply.fields == [field], "\(query)")
            }
            #expect(try await node.get("\(path)/pagerank").status == 404)
            #expect(try await node.get("\(path)/affinity").problem == "store_unavailable")
            #expect(try await node.get(path).json["neo4j"]?["state"]?.stringValue == "disabled")
            #expect(try await node.post("/api/v1/cluster/graph/rebuild", "{}").status == 409)
        }
    }

    @Test("a result comes from the cache until a parameter or PostgreSQL changes")
    func cached() async throws {
        try await StoredNode.run { setting in
            for id in ["task_1", "task_2", "task_3"] { setting.run(id) }
            try await setting.project()
            func similar(to id: String) async throws -> [String?] {
                let reply = try await setting.node.get("\(path)/similar-tasks?to=2023-12-01T00:00:00Z&task_id=\(id)")
                let ids = reply.json["rows"]?.array?.compactMap { $0["task_id"]?.stringValue } ?? []
                return [reply.headers["x-amas-cache"]] + ids.sorted()
            }
            for level in ["miss", "memory"] { #expect(try await similar(to: "task_1") == [level, "task_2", "task_3"]) }
            #expect(try await similar(to: "task_2") == ["miss", "task_1", "task_3"])
            #expect(try await setting.node.request("DELETE", "/api/v1/tasks/task_3").status == 204)
            try await setting.project()
            #expect(try await similar(to: "task_1") == ["miss", "task_2"])
        }
    }

    @Test("tasks that the policy hides are neither shown nor counted, even if their creator is no longer a user")
    func policy() async throws {
        let agent = try LoopbackServer { connection, request in
            try connection.respond(200, #"{"result":\#(!request.text.contains(#""owner":"ann""#))}"#)
            return .keep
        }
        defer { agent.stop() }
        try await StoredNode.run(others: try OtherServers(policy: agent)) { setting in
            for creator in ["ann", "bob", "eve"] { setting.cluster.submit("task_\(creator)", by: creator) }
            try await setting.project()
            // The log of the tests begins on 2023-11-14.
            let query = "similar-tasks?to=2023-12-01T00:00:00Z&task_id="
            let similar = try await setting.node.get("\(path)/\(query)task_bob").json
            #expect(similar["rows"]?.array?.map { $0["task_id"]?.stringValue } == ["task_eve"])
            #expect(similar["summary"]?["tasks_examined"]?.integer == 2)
            #expect(try await setting.node.get("\(path)/\(query)task_ann").status == 403)
        }
    }
}
