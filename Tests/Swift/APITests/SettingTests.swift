import JSON
import LoopbackClient
import Testing


@Suite("Settings of the cluster")
struct SettingTests {
    private static let path = "/api/v1/cluster/settings"

    private func run(_ body: (TestNode) async throws -> Void) async throws {
        let cluster = TestCluster()
        cluster.raiseVersion()
        try await TestNode.run(cluster: cluster, body)
    }

    @Test("what is changed holds, the rest stays, and null brings the default back")
    func change() async throws {
        try await run { node async throws in
            let before = try await node.get(Self.path).json
            #expect(before["tasks_per_user"]?.integer == 0 && before["default_max_attempts"]?.integer == 3)
            let body = #"{"tasks_per_user":20,"default_max_attempts":5,"type_limits":{"research":4,"testing":2}}"#
            let changed = try await node.request("PATCH", Self.path, body: body)
            #expect(changed.status == 200 && changed.json["tasks_per_user"]?.integer == 20)
            let next = try await node.request(
                "PATCH", Self.path, body: #"{"default_max_attempts":null,"type_limits":{"research":0}}"#)
            #expect(next.json["default_max_attempts"]?.integer == 3 && next.json["tasks_per_user"]?.integer == 20)
            #expect(next.json["type_limits"]?["research"] == nil)
            #expect(next.json["type_limits"]?["testing"]?.integer == 2)
            #expect(next.json["event_window_count"]?.integer == before["event_window_count"]?.integer)
        }
    }

    @Test(
        "what no setting can be is refused by name, and nothing of the change holds",
        arguments: [
            (#"{"tasks_per_user":3,"colour":1}"#, "colour"), (#"{"tasks_per_user":-1}"#, "tasks_per_user"),
            (#"{"tasks_per_user":4294967296}"#, "tasks_per_user"),
            (#"{"tasks_per_user":3,"eviction_grace_milliseconds":1}"#, "eviction_grace_milliseconds"),
            (#"{"type_limits":{"research":"four"}}"#, "type_limits.research"), (#"{"type_limits":7}"#, "type_limits"),
            (#"{"type_limits":{"reserch":4}}"#, "type_limits.reserch"),
        ])
    func refusals(body: String, field: String) async throws {
        try await run { node async throws in
            let refused = try await node.request("PATCH", Self.path, body: body)
            #expect(refused.status == 422 && refused.fields == [field])
            #expect(try await node.get(Self.path).json["tasks_per_user"]?.integer == 0)
        }
    }
}
