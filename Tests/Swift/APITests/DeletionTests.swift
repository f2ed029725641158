import Access
import ClusterState
import JSON
import LoopbackClient
import Postgres
import SwiftProtobuf
import Testing

@Suite("Deleting and caching tasks")
struct DeletionTests {
    private static let path = "/api/v1/tasks/task_1"

    @Test("a deleted task is gone from every route at once, wherever it was", arguments: [false, true])
    func gone(isArchived: Bool) async throws {
        try await StoredNode.run { setting in
            let node = setting.node
            setting.run("task_2")
            if !isArchived { try await setting.project() }
            setting.run("task_1")
            if isArchived { try await setting.project() }
            #expect(try await node.get(Self.path).status == 200)
            #expect(try await node.request("DELETE", Self.path).status == 204)
            for _ in 0..<2 {
                for suffix in ["", "?consistency=stale", "/progress", "/events", "/executions", "/findings", "/sarif"] {
                    #expect(try await node.get(Self.path + suffix).status == 404, "\(suffix)")
                }
                for (method, suffix) in [("DELETE", ""), ("POST", "/execute"), ("POST", "/cancel")] {
                    #expect(try await node.request(method, Self.path + suffix).status == 404, "\(suffix)")
                }
                #expect(try await node.post(Self.path + "/feedback", #"{"score":1}"#).status == 404)
                let dependent = #"{"title":"t","task_type":"code_analysis","target":".","depends_on":["task_1"]}"#
                #expect(try await node.post("/api/v1/tasks", dependent).status == 422)
                let list = try await node.get("/api/v1/tasks")
                #expect(list.json["total"]?.integer == 1 && !list.text.contains("task_1"))
                try await setting.project()
            }
            #expect(
                try await node.get("/api/v1/analytics/tasks?from=2020-01-01T00:00:00Z&bucket=week").text.contains(
                    #""count":1,"#))
            #expect(try await node.get("/api/v1/audit?action=task.delete&result=done").text.contains("task/task_1"))
        }
    }

    @Test("a task that runs, or that an unfinished task needs, is not deleted")
    func refused() async throws {
        try await StoredNode.run { setting in
            let node = setting.node
            setting.cluster.submit("task_1")
            let running = try await node.request("DELETE", Self.path)
            #expect(running.status == 409 && running.text.contains("cancel it first"))
            setting.end("task_1")
            let dependent = try await node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"code_analysis","target":".","depends_on":["task_1"]}"#)
            let id = try #require(dependent.json["task_id"]?.stringValue)
            let needed = try await node.request("DELETE", Self.path)
            #expect(needed.status == 409 && needed.text.contains(id))
            setting.end(id)
            #expect(try await node.request("DELETE", Self.path).status == 204)
        }
    }

    @Test("a user deletes only their own tasks, and retention needs the right to delete those of all users")
    func permissions() async throws {
        try await TestNode.runWithUsers { node async throws in
            node.cluster.submit("task_1", by: "ann")
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            for (name, role, status) in [("vic", Role.viewer, 403), ("bob", .user, 403), ("ann", .user, 204)] {
                #expect(try await node.request("DELETE", Self.path, key: node.newcomer(name, role)).status == status)
            }
            for (name, role, status) in [("sre", Role.clusterAdmin, 403), ("root", .admin, 200)] {
                let key = try await node.newcomer(name, role)
                for (body, expected) in [(#"{"task_retention_days":1}"#, status), (#"{"tasks_per_user":1}"#, 200)] {
                    #expect(
                        try await node.request("PATCH", "/api/v1/cluster/settings", body: body, key: key).status
                            == expected)
                }
            }
        }
    }

    @Test("an archived task comes from the cache until it runs again or retention may have deleted it")
    func cachedTask() async throws {
        try await StoredNode.run { setting in
            let node = setting.node
            setting.run("task_1")
            #expect(try await node.get(Self.path).headers["x-amas-cache"] == nil)
            for attempt in 1...2 {
                try await setting.project()
                let (first, second) = (try await node.get(Self.path), try await node.get(Self.path))
                #expect([first, second].map { $0.headers["x-amas-cache"] } == ["miss", "memory"])
                #expect(
                    first.text == second.text
                        && second.json["execution_metadata"]?["attempt"]?.integer == Int64(attempt))
                #expect(
                    try await node.request("GET", Self.path, ["If-None-Match": first.headers["etag"] ?? ""]).status
                        == 304)
                #expect(try await node.request("POST", Self.path + "/execute").status == 202)
                setting.end("task_1")
            }
            try await setting.project()
            _ = try await setting.pool.query("UPDATE tasks SET completed_at = completed_at - interval '3 days'")
            #expect(try await node.get(Self.path).status == 200)
            _ = setting.cluster.apply(.settingsChanged(.with { $0.settings.taskRetentionDays = 2 }), inSession: true)
            _ = setting.cluster.apply(.retentionAdvanced(RetentionAdvanced()), inSession: true)
            #expect(try await node.get(Self.path).status == 404)
            #expect(try await node.request("POST", Self.path + "/execute").status == 404)
            _ = try await setting.pool.query("DELETE FROM tasks")
            _ = setting.cluster.apply(.settingsChanged(SettingsChanged()), inSession: true)
            _ = setting.cluster.apply(.retentionAdvanced(RetentionAdvanced()), inSession: true)
            #expect(try await node.get(Self.path).status == 404, "not from the cache after retention is switched off")
        }
    }

    @Test("statistics come from the cache until PostgreSQL changes", arguments: ["tasks", "agents"])
    func cachedStatistics(kind: String) async throws {
        try await StoredNode.run { setting in
            let path = "/api/v1/analytics/\(kind)?from=2020-01-01T00:00:00Z&to=2035-01-01T00:00:00Z&bucket=week"
            for count in 1...2 {
                setting.run("task_\(count)")
                try await setting.project()
                let (first, second) = (try await setting.node.get(path), try await setting.node.get(path))
                #expect([first, second].map { $0.headers["x-amas-cache"] } == ["miss", "memory"])
                #expect(first.text == second.text && second.text.contains(#""count":\#(count),"#))
                #expect(try await !setting.node.get(path + "&task_type=other").text.contains(#""count":\#(count),"#))
            }
        }
    }
}
