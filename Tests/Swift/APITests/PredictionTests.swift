import ClusterState
import Foundation
import JSON
import LoopbackClient
import SwiftProtobuf
import Testing

@Suite("Prediction, selection and feedback")
struct PredictionTests {
    private static let analysis = #"{"title":"t","task_type":"code_analysis","target":"."}"#

    private func run(_ body: (TestNode) async throws -> Void) async throws {
        let cluster = TestCluster(slots: 100)
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster, body)
    }

    private func json(_ reply: HTTPReply) throws -> JSONValue { try #require(JSONValue.read(reply.body)) }

    private func define(_ name: String, for type: String, _ node: TestNode) async throws {
        let body = #"{"name":"\#(name)","prompt":"Review.","tools":["functions"],"task_types":["\#(type)"]}"#
        #expect(try await node.post("/api/v1/agents", body).status == 201)
    }

    private func policy(_ type: String, _ members: String = "", _ node: TestNode) async throws -> JSONValue? {
        let reply = try await node.post(
            "/api/v1/tasks", #"{"title":"t","task_type":"\#(type)","target":"."\#(members)}"#)
        return try json(reply)["execution_metadata"]?["selection_policy"]
    }

    @Test("a prediction stores nothing, begins with priors, and is what a new task carries")
    func predict() async throws {
        try await run { node async throws in
            let before = node.cluster.state.revision
            let prior = try json(try await node.post("/api/v1/predict/task", Self.analysis))
            #expect(
                prior["samples"] == 0 && prior["confidence"] == 0 && prior["duration_seconds"] == ["p50": 1, "p90": 10])
            #expect(node.cluster.state.revision == before)
            #expect(try await node.post("/api/v1/predict/task", #"{"title":"t"}"#).fields == ["task_type"])
            for index in 0..<30 {
                node.cluster.submit("t\(index)")
                node.cluster.complete("t\(index)")
            }
            #expect(try json(try await node.get("/api/v1/models"))["model_version"] == "0.30")
            let held = Self.analysis.replacing("}", with: #","auto_execute":false}"#)
            let learned = try json(try await node.post("/api/v1/predict/task", held))
            let task = try json(try await node.post("/api/v1/tasks", held))
            #expect(learned["samples"] == 30 && task["prediction"] == learned)
            let median = try #require(learned["duration_seconds"]?["p50"]?.numberValue)
            let progress = try json(try await node.get("/api/v1/tasks/\(task["task_id"]?.stringValue ?? "")/progress"))
            #expect(
                median < 0.01
                    && progress["estimated_remaining_seconds"]?.numberValue == (median * 1_000).rounded(.up) / 1_000)
        }
    }

    @Test("selection is learned for custom types, and for built-in types only on request")
    func policies() async throws {
        try await run { node async throws in
            for name in ["one", "two"] { try await define(name, for: "review", node) }
            try await define("rival", for: "code_analysis", node)
            #expect(try await policy("review", "", node) == "learned")
            #expect(try await policy("review", #","selection":"table""#, node) == "table")
            #expect(try await policy("code_analysis", "", node) == "table")
            #expect(try await policy("code_analysis", #","selection":"learned""#, node) == "learned")
            #expect(try await policy("code_analysis", #","agents":["rival"]"#, node) == .null)
            node.cluster.apply(.settingsChanged(.with { $0.settings.learnedSelection = 1 }))
            #expect(try await policy("code_analysis", "", node) == "learned")
            let wrong = Self.analysis.replacing("}", with: #","selection":"best"}"#)
            #expect(try await node.post("/api/v1/tasks", wrong).fields == ["selection"])
        }
    }

    @Test("damaged models leave selection to the table until they are retrained")
    func damage() async throws {
        try await run { node async throws in
            for name in ["one", "two"] { try await define(name, for: "review", node) }
            node.cluster.submit("t")
            node.cluster.complete("t")
            node.cluster.apply(.modelCheckpoint(.with { ($0.through, $0.models) = (1, Data([1, 2, 3])) }))
            #expect(try json(try await node.get("/api/v1/models"))["health"] == "damaged")
            #expect(try await policy("review", "", node) == "table")
            let retrained = try json(try await node.post("/api/v1/models/retrain", "{}"))
            #expect(
                retrained["health"] == "healthy" && retrained["model_version"] == "1.1" && retrained["trained_on"] == 1)
            #expect(try await policy("review", "", node) == "learned")
        }
    }

    @Test("an upgraded cluster refuses feedback until version 8, and then learns from its earlier tasks")
    func upgrade() async throws {
        let cluster = TestCluster()
        cluster.apply(.setMachineVersion(.with { $0.version = 7 }))
        try await TestNode.run(cluster: cluster) { node async throws in
            #expect(try await node.post("/api/v1/tasks", Self.analysis).status == 201)
            cluster.submit("t")
            cluster.complete("t")
            let refusal = try await node.post("/api/v1/tasks/t/feedback", #"{"score":1}"#)
            #expect(refusal.status == 409 && refusal.text.contains("upgraded"))
            cluster.raiseVersion()
            #expect(try json(try await node.post("/api/v1/models/retrain", "{}"))["ratings"]?[0]?["samples"] == 1)
        }
    }

    @Test("feedback needs a finished task and a score in range, reaches archived tasks, and counts once")
    func feedback() async throws {
        try await StoredNode.run { stored async throws in
            let (node, path) = (stored.node, "/api/v1/tasks/t/feedback")
            #expect(try await node.post(path, #"{"score":1}"#).status == 404)
            stored.cluster.submit("t")
            #expect(try await node.post(path, #"{"score":1}"#).status == 409)
            stored.end("t")
            try await stored.project()
            #expect(!stored.isLive("t"))
            #expect(try json(try await node.get(path))["score"] == .null)
            for body in ["{}", #"{"score":1.5}"#, #"{"score":"1"}"#] {
                #expect(try await node.post(path, body).fields == ["score"])
            }
            for body in [#"{"score":1}"#, #"{"score":0.25}"#, #"{"score":0.25,"comment":"<b>"}"#] {
                #expect(try await node.post(path, body).status == 200)
            }
            let given = try json(try await node.get(path))
            #expect(given["score"] == 0.25 && given["comment"] == "<b>" && given["given_by"] == "operator")
            #expect(try json(try await node.get("/api/v1/models"))["ratings"]?[0]?["feedback_samples"] == 1)
        }
    }

    @Test("a forecast has a bounded horizon and at least one node")
    func forecast() async throws {
        try await run { node async throws in
            let forecast = try json(try await node.get("/api/v1/predict/resources?time_horizon=10080"))
            #expect(
                forecast["recommended_nodes"] == 1 && forecast["slots_per_node"] == 100 && forecast["pattern"] == "none"
            )
            for horizon in ["0", "10081", "soon"] {
                #expect(try await node.get("/api/v1/predict/resources?time_horizon=\(horizon)").status == 400)
            }
        }
    }
}
