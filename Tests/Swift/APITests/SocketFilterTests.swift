import ClusterState
import JSON
import LoopbackClient
import Testing


@Suite("Filters of subscriptions")
struct SocketFilterTests {
    private func subscribe(
        _ client: WebSocketClient, _ filter: String, channel: String = "tasks", since offset: String? = nil
    ) async throws -> JSONNode {
        let point = offset.map { #","since":{"epoch":"test.1","offset":"\#($0)"}"# } ?? ""
        try await client.send(#"{"type":"subscribe","channel":"\#(channel)","filter":\#(filter)\#(point)}"#)
        return try await client.nextMessage()
    }

    private func run(_ node: TestNode, _ id: String, type: String = "code_analysis", by creator: String) {
        node.cluster.submit(id, type: type, by: creator)
        node.cluster.start(id)
        node.cluster.complete(id)
    }

    /// What one subscription shows of the same tasks.
    private static let cases: [(filter: String, seen: [String])] = [
        (#"{"created_by":"ann"}"#, ["created 1", "execution_started 1", "completed 1", "created 3"]),
        (#"{"task_types":["testing"]}"#, ["created 2", "execution_started 2", "completed 2", "created 3"]),
        (#"{"events":["task_created"]}"#, ["created 1", "created 2", "created 3"]),
        (#"{"events":["task_created","task_failed"],"task_types":"testing","created_by":"ann"}"#, ["created 3"]),
        ("{}", ["created 1", "execution_started 1", "completed 1", "created 2"]),
    ]

    private func names(_ events: [WebSocketClient.Seen]) -> [String] {
        events.map { "\($0.event.replacing("task_", with: "")) \($0.task.suffix(1))" }
    }

    @Test("a filter shows the tasks and events that it names, as they happen and when a client comes back")
    func admitted() async throws {
        try await TestNode.run { node async throws in
            var clients: [WebSocketClient] = []
            for (filter, _) in Self.cases {
                clients.append(try await WebSocketClient.open(node))
                #expect(try await subscribe(clients[clients.count - 1], filter)["type"]?.stringValue == "subscribed")
            }
            let all = try await WebSocketClient.open(node)
            let start = try #require(try await all.subscribe("tasks")["offset"]?.stringValue)
            run(node, "task_1", by: "ann")
            run(node, "task_2", type: "testing", by: "bob")
            node.cluster.submit("task_3", type: "testing", by: "ann")
            for (client, expected) in zip(clients, Self.cases) {
                #expect(try await names(client.events(expected.seen.count)) == expected.seen, "\(expected.filter)")
                let late = try await WebSocketClient.open(node)
                #expect(try await subscribe(late, expected.filter, since: start)["recovered"]?.bool == true)
                #expect(try await names(late.events(expected.seen.count)) == expected.seen, "\(expected.filter)")
            }
        }
    }

    @Test("the snapshot has the filter's tasks, and progress is filtered like everything else")
    func snapshot() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1", by: "ann")
            node.cluster.submit("task_2", by: "bob")
            let client = try await WebSocketClient.open(node)
            let answer = try await subscribe(client, #"{"created_by":"bob"}"#)
            #expect(answer["snapshot"]?["tasks"]?.array?.map { $0["task_id"]?.stringValue } == ["task_2"])
            for id in ["task_1", "task_2"] { node.cluster.tick(#"{"task_id":"\#(id)","percent":40}"#) }
            #expect(try await client.nextMessage()["task_id"]?.stringValue == "task_2")
            try node.cluster.reinstallSnapshot()
            let reset = try await client.nextMessage()
            #expect(reset["snapshot"]?["tasks"]?.array?.count == 1)
            node.cluster.submit("task_3", by: "ann")
            node.cluster.submit("task_4", by: "bob")
            #expect(try await client.events(1).map(\.task) == ["task_4"], "the filter outlives a reset")
        }
    }

    @Test("a filter that means nothing is refused, with the field")
    func refused() async throws {
        try await TestNode.run { node async throws in
            let client = try await WebSocketClient.open(node)
            let types = { (count: Int) in (0..<count).map { "\"t\($0)\"" }.joined(separator: ",") }
            for (filter, field) in [
                ("[]", "filter "), (#"{"event":["task_created"]}"#, "filter.event "),
                (#"{"events":["task_done"]}"#, "filter.events "), (#"{"events":[1]}"#, "filter.events "),
                (#"{"created_by":7}"#, "filter.created_by "),
                (#"{"task_types":[\#(types(33))]}"#, "filter.task_types "),
            ] {
                let answer = try await subscribe(client, filter)
                #expect(answer["code"]?.stringValue == "bad_filter", "\(filter)")
                #expect(answer["message"]?.stringValue?.hasPrefix(field) == true, "\(filter)")
            }
            let widest = try await subscribe(client, #"{"task_types":[\#(types(32))]}"#)
            #expect(widest["type"]?.stringValue == "subscribed")
            #expect(try await subscribe(client, "{}", channel: "cluster")["code"]?.stringValue == "bad_filter")
            #expect(try await subscribe(client, "null", channel: "cluster")["type"]?.stringValue == "subscribed")
        }
    }
}
