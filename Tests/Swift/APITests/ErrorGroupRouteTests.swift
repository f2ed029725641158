import Access
import ClusterState
import JSON
import LoopbackClient
import LoopbackServer
import SwiftProtobuf
import Testing

@testable import APICore

@Suite("Error groups and the error search")
struct ErrorGroupRouteTests {
    private func fail(_ id: String, _ message: String, by creator: String = "operator", in cluster: TestCluster) {
        cluster.submit(id, by: creator)
        finishAsFailed(id, message, in: cluster)
    }

    private func finishAsFailed(_ id: String, _ message: String, in cluster: TestCluster) {
        var command = TaskFinished()
        command.taskID = id
        command.epoch = TaskKey(tenant: "default", id: id).flatMap { cluster.state.task($0) }?.record.epoch ?? 0
        command.finish.outcomeCode = .failed
        command.finish.failure = Failure(.agentsFailed, message: message)
        cluster.apply(.taskFinished(command), inSession: true)
    }

    private func taskIDs(_ query: String, on node: TestNode) async throws -> [String] {
        let reply = try await node.get("/api/v1/tasks?\(query)")
        return reply.json["tasks"]?.array?.compactMap { $0["task_id"]?.stringValue } ?? []
    }

    @Test("without PostgreSQL, failed tasks are grouped, and the list finds those of a group or a text")
    func groups() async throws {
        try await TestNode.run { node async throws in
            fail("task_1", "order 17 not found", in: node.cluster)
            fail("task_2", "KeyError: 'USD'", in: node.cluster)
            fail("task_3", "order 4711 not found", in: node.cluster)
            node.cluster.submit("task_4")

            let reply = try await node.get("/api/v1/error-groups?limit=1")
            #expect(reply.json["total"]?.integer == 2)
            #expect(reply.json["failed_tasks"]?.integer == 3)
            #expect(reply.json["groups"]?.array?.count == 1)
            let group = try #require(reply.json["groups"]?.array?.first)
            #expect(group["pattern"]?.stringValue == "order # not found")
            #expect(group["count"]?.integer == 2)

            let id = try #require(group["id"]?.stringValue)
            #expect(try await taskIDs("error_group=\(id)", on: node) == ["task_3", "task_1"])
            #expect(try await taskIDs("error=keyerror", on: node) == ["task_2"])
            #expect(try await taskIDs("failed_before=2001-01-01T00:00:00Z", on: node).isEmpty)
        }
    }

    @Test("failed tasks can be sorted by when they failed")
    func sortedByFailure() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            fail("task_2", "first", in: node.cluster)
            fail("task_3", "second", in: node.cluster)
            finishAsFailed("task_1", "third", in: node.cluster)

            let query = "status=failed&sort=-failed_at"
            #expect(try await taskIDs(query, on: node) == ["task_1", "task_3", "task_2"])
            let cursor = try #require(
                try await node.get("/api/v1/tasks?\(query)&limit=2").json["next_cursor"]?.stringValue)
            #expect(try await taskIDs("\(query)&cursor=\(cursor)", on: node) == ["task_2"])
            #expect(try await node.get("/api/v1/tasks?sort=-failed_at").fields == ["sort"])
        }
    }

    @Test("invalid filters are reported together", arguments: ["/api/v1/tasks", "/api/v1/error-groups"])
    func invalidFilters(path: String) async throws {
        try await TestNode.run { node async throws in
            let long = String(repeating: "x", count: 257)
            let reply = try await node.get("\(path)?error=\(long)&error_group=12&failed_after=today")
            #expect(reply.status == 400)
            #expect(reply.fields == ["error", "error_group", "failed_after"])
        }
    }

    @Test("tasks that the policy hides are in no group")
    func policy() async throws {
        let agent = try LoopbackServer { connection, request in
            let isHidden = [#""owner":"bob""#, #""owner":"oidc:eve""#].contains { request.text.contains($0) }
            try connection.respond(200, #"{"result":\#(!isHidden)}"#)
            return .keep
        }
        defer { agent.stop() }
        try await TestNode.runWithUsers(others: try OtherServers(policy: agent)) { node async throws in
            let ann = try await node.newcomer("ann", .user)
            _ = try await node.newcomer("bob", .user)
            fail("task_1", "order 1 not found", by: "ann", in: node.cluster)
            fail("task_2", "order 2 not found", by: "bob", in: node.cluster)
            fail("task_3", "order 3 not found", by: "oidc:eve", in: node.cluster)
            let reply = try await node.request("GET", "/api/v1/error-groups", key: ann)
            #expect(reply.json["failed_tasks"]?.integer == 1)
            #expect(reply.json["groups"]?.array?.first?["message"]?.stringValue == "order 1 not found")
        }
    }
}
