import ClusterState
import JSON
import LoopbackClient
import Testing


@Suite("Figures and notifications over HTTP")
struct AnalyticsTests {
    @Test("what stored tasks and agents come to, over all and by the day")
    func figures() async throws {
        try await StoredNode.run { setting in
            for id in ["task_1", "task_2", "task_3"] { setting.run(id) }
            setting.cluster.submit("task_4")
            try await setting.project()
            // The log of the tests begins on 2023-11-14.
            let range = "from=2023-11-01T00:00:00Z&to=2023-12-01T00:00:00Z"
            let reply = try await setting.node.get("/api/v1/analytics/tasks?\(range)&bucket=day")
            let tasks = reply.json
            let totals = tasks["totals"]
            #expect(totals?["count"]?.integer == 4 && totals?["statuses"]?["completed"]?.integer == 3)
            #expect(totals?["success_rate"]?.integer == 1)
            #expect(reply.text.contains(#""duration_seconds":{"p50":1.25,"p95":1.25}"#))
            #expect(tasks["buckets"]?.array?.map { $0["start"]?.stringValue } == ["2023-11-14T00:00:00.000Z"])
            let none = try await setting.node.get("/api/v1/analytics/tasks?\(range)&task_type=research").json
            #expect(none["totals"]?["count"]?.integer == 0 && none["buckets"]?.array?.isEmpty == true)

            let agents = try await setting.node.get("/api/v1/analytics/agents?\(range)").json
            #expect(agents["agents"]?.array?.map { $0["agent_id"]?.stringValue } == ["code_analysis"])
            #expect(agents["agents"]?.array?.first?["totals"]?["statuses"]?["completed"]?.integer == 3)
            let agent = try await setting.node.get("/api/v1/agents/code_analysis").json
            #expect(agent["figures"]?["count"]?.integer == 0, "none of them is of the last 30 days")
        }
    }

    @Test("what cannot be added up is refused, and without PostgreSQL the answer says so")
    func refusals() async throws {
        try await TestNode.run { node async throws in
            for (query, field) in [
                ("from=yesterday", "from"), ("from=2023-01-02T00:00:00Z&to=2023-01-01T00:00:00Z", "from"),
                ("bucket=year", "bucket"), ("from=2000-01-01T00:00:00Z&bucket=hour", "bucket"),
                ("colour=red", "colour"),
            ] {
                let reply = try await node.get("/api/v1/analytics/tasks?\(query)")
                #expect(reply.status == 400 && reply.fields == [field], "\(query)")
            }
            for path in ["analytics/tasks", "analytics/agents", "notifications"] {
                let reply = try await node.get("/api/v1/\(path)")
                #expect(reply.status == 503 && reply.problem == "store_unavailable", "\(path)")
                #expect(reply.headers["retry-after"] != nil)
            }
            #expect(try await node.get("/api/v1/agents/code_analysis").status == 200, "it can be read")
        }
    }

    @Test("a user learns of the own tasks' ends, once")
    func notifications() async throws {
        try await StoredNode.run { setting in
            for id in ["task_1", "task_2"] { setting.run(id) }
            try await setting.project()
            let list = try await setting.node.get("/api/v1/notifications?limit=1")
            let newest = try #require(list.json["notifications"]?.array?.first)
            #expect(newest["task_id"]?.stringValue == "task_2" && newest["event"]?.stringValue == "task_completed")
            #expect(list.json["total"]?.integer == 2 && newest["summary"]?.stringValue == "well done")
            let next = try #require(list.headers["link"]).dropFirst().prefix { $0 != ">" }
            let last = try await setting.node.get(String(next))
            #expect(last.json["notifications"]?.array?.first?["task_id"]?.stringValue == "task_1")
            #expect(last.headers["link"] == nil)

            let id = newest["notification_id"]?.stringValue ?? ""
            for _ in 0..<2 {
                #expect(try await setting.node.request("POST", "/api/v1/notifications/\(id)/read").status == 204)
            }
            let unread = try await setting.node.get("/api/v1/notifications?unread=true").json
            #expect(unread["notifications"]?.array?.map { $0["task_id"]?.stringValue } == ["task_1"])
            for other in ["x", "1.0"] {
                #expect(try await setting.node.request("POST", "/api/v1/notifications/\(other)/read").status == 404)
            }
        }
    }
}
