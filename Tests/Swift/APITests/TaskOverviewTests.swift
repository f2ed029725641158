import ClusterState
import JSON
import LoopbackClient
import SwiftProtobuf
import Testing

@Suite("Task summaries, counts and waiting reasons")
struct TaskOverviewTests {
    @Test("a summary has no results, and the counts ignore only the status filter", arguments: [true, false])
    func summaries(withPostgres: Bool) async throws {
        func check(_ node: TestNode, project: () async throws -> Void) async throws {
            node.cluster.submit("task_1")
            node.cluster.submit("task_2")
            node.cluster.submit("task_3", type: "testing")
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            try await project()
            // PostgreSQL has an older status of one task, and lacks another.
            node.cluster.start("task_2")
            node.cluster.submit("task_4", autoExecute: false)
            let query = "status=completed&task_type=code_analysis&detail=summary&counts=true"
            let list = try await node.get("/api/v1/tasks?\(query)").json
            let task = try #require(list["tasks"]?.array?.first)
            #expect(task["task_id"]?.stringValue == "task_1" && task["result"]?.isNull == true)
            let counts = TaskStatus.allCases.map { list["status_counts"]?[$0.name]?.integer }
            #expect(counts == TaskStatus.allCases.map { [.pending, .executing, .completed].contains($0) ? 1 : 0 })
            #expect(try await node.get("/api/v1/tasks").json["status_counts"] == nil)
            #expect(try await node.get("/api/v1/tasks?detail=all&counts=1").fields == ["detail", "counts"])
        }
        if withPostgres {
            try await StoredNode.run { try await check($0.node, project: $0.project) }
        } else {
            try await TestNode.run { try await check($0) {} }
        }
    }

    @Test("the progress of an archived task lists its steps")
    func archivedSteps() async throws {
        try await StoredNode.run { setting in
            setting.run("task_1")
            try await setting.project()
            #expect(!setting.isLive("task_1"))
            let steps = try await setting.node.get("/api/v1/tasks/task_1/progress").json["steps"]?.array
            #expect(steps?.map { $0["status"]?.stringValue } == ["completed"])
        }
    }

    @Test("a pending task says why it waits, in the list and in its progress")
    func waitingReasons() async throws {
        try await TestNode.runWithUsers { node in
            func reason(_ id: String) async throws -> String? {
                let waiting = try await node.get("/api/v1/tasks/\(id)/progress").json["waiting"]
                let listed = try await node.get("/api/v1/tasks?limit=1").json["tasks"]?.array?.first?["waiting"]
                #expect(listed?["message"]?.stringValue == waiting?["message"]?.stringValue)
                return waiting?["reason"]?.stringValue
            }
            node.cluster.submit("task_held", autoExecute: false)
            #expect(try await reason("task_held") == "held")

            let body = #"{"title":"t","task_type":"code_analysis","target":".","depends_on":["task_held"]}"#
            let dependant = try #require(try await node.post("/api/v1/tasks", body).json["task_id"]?.stringValue)
            #expect(try await reason(dependant) == "dependencies")

            let limit = #"{"type_limits":{"testing":1}}"#
            #expect(try await node.request("PATCH", "/api/v1/cluster/settings", body: limit).status == 200)
            node.cluster.submit("task_first", type: "testing")
            #expect(try await reason("task_first") == nil)
            node.cluster.submit("task_second", type: "testing")
            #expect(try await reason("task_second") == "limit")

            for number in 0..<node.cluster.state.freeSlots { node.cluster.submit("task_\(number)") }
            node.cluster.submit("task_queued")
            #expect(try await reason("task_queued") == "capacity")
        }
    }
}
