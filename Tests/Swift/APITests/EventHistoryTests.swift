import ClusterState
import JSON
import LoopbackClient
import SwiftProtobuf
import Testing

@testable import APICore

@Suite("The events of a task over HTTP")
struct EventHistoryTests {
    private static let stream = ["Accept": "text/event-stream"]
    private static let path = "/api/v1/tasks/task_1/events"

    /// The events of a page, each as it was sent.
    private func texts(_ reply: HTTPReply) -> [String] {
        (reply.json["events"]?.array ?? []).map { String(decoding: reply.body[$0.range], as: UTF8.self) }
    }

    /// The events of a stream, with their ids.
    private func events(_ reply: HTTPReply) -> [(id: String, data: String)] {
        reply.text.split(separator: "\n\n").compactMap { block in
            let lines = block.split(separator: "\n")
            guard let id = lines.first(where: { $0.hasPrefix("id: ") }) else { return nil }
            let data = lines.filter { $0.hasPrefix("data: ") }.map { $0.dropFirst(6) }.joined(separator: "\n")
            return (String(id.dropFirst(4)), data)
        }
    }

    /// What a WebSocket client is told of a task while it runs.
    private func watch(_ setting: StoredNode, _ count: Int, _ act: () async throws -> Void) async throws -> [String] {
        let client = try await WebSocketClient.open(setting.node)
        _ = try await client.subscribe("task:task_1")
        try await act()
        var texts: [String] = []
        while texts.count < count {
            let frame = try #require(try await client.message())
            let text = String(decoding: frame.payload, as: UTF8.self)
            if text.contains(#""type":"event""#) { texts.append(text) }
        }
        client.connection.close()
        return texts
    }

    @Test("the history is what a WebSocket client saw: from the window, from both, and once only PostgreSQL has it")
    func equality() async throws {
        try await StoredNode.run(settings: { $0.eventWindowCount = 8 }) { setting in
            let seen = try await watch(setting, 5) { setting.run("task_1") }
            #expect(try await texts(setting.node.get(Self.path)) == seen)

            try await setting.project()
            #expect(!setting.isLive("task_1"))
            for number in 2...6 { setting.run("task_\(number)") }
            let stored = try await setting.node.get(Self.path)
            #expect(texts(stored) == seen && stored.json["partial"]?.bool == false)
            #expect(stored.json["total"]?.integer == 5 && stored.headers["link"] == nil)

            let again = try await watch(setting, 4) {
                _ = try await setting.node.request("POST", "/api/v1/tasks/task_1/execute")
                setting.end("task_1")
            }
            #expect(try await texts(setting.node.get(Self.path)) == seen + again)
        }
    }

    @Test("from every event on the rest follows and nothing else: by page, and by stream on another node")
    func resume() async throws {
        try await StoredNode.run { setting in
            setting.run("task_0")
            setting.run("task_1")
            let whole = events(try await setting.node.get(Self.path, Self.stream))
            let page = texts(try await setting.node.get(Self.path))
            #expect(whole.count == 5 && whole.map(\.data) == page)
            try await TestNode.run(cluster: setting.cluster) { other in
                for (place, event) in whole.enumerated() {
                    let rest = Array(whole[(place + 1)...])
                    let page = try await setting.node.get("\(Self.path)?after=\(event.id)")
                    #expect(texts(page) == rest.map(\.data))
                    let stream = try await other.get(
                        Self.path, Self.stream.merging(["Last-Event-ID": event.id]) { $1 })
                    #expect(events(stream).map(\.id) == rest.map(\.id))
                    #expect(stream.status == (rest.isEmpty ? 204 : 200), "nobody comes back for more")
                }
            }
            var (found, next) = ([String](), Optional("\(Self.path)?limit=2"))
            while let path = next {
                let page = try await setting.node.get(path)
                found += texts(page)
                next = page.headers["link"].map { String($0.dropFirst().prefix { $0 != ">" }) }
            }
            #expect(found == whole.map(\.data))
        }
    }

    @Test("a stream goes on while the task does, shows that it lives, and ends with it")
    func live() async throws {
        try await TestNode.run(configure: { $0.limits.streamHeartbeatSeconds = 1 }) { node async throws in
            node.cluster.submit("task_1")
            let connection = try await RawConnection.open(port: node.port)
            try await connection.send(
                "GET \(Self.path) HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(TestNode.key)\r\n"
                    + "Accept: text/event-stream\r\n\r\n")
            while connection.buffer.firstRange(of: Array("\n:\n\n".utf8)) == nil {
                guard await connection.readMore() else { throw ConnectionEnded() }
            }
            node.cluster.submit("task_2")
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            let reply = try #require(await connection.response())
            #expect(reply.headers["content-type"] == "text/event-stream")
            let names = try events(reply).map { try JSONReader.read(Array($0.data.utf8))["event"]?.stringValue }
            #expect(
                names == [
                    "task_created", "task_execution_started", "agent_started", "agent_completed", "task_completed",
                ])
            #expect(try await connection.request("GET", "/livez").status == 200, "the connection is good for more")
        }
    }

    @Test("streams take places among the WebSockets and none among the requests, and give them back")
    func places() async throws {
        try await TestNode.run(
            configure: {
                // Room for one request beside the one that asks for the metrics.
                $0.limits.sockets = 2
                $0.limits.requestsInFlight = 2
            }
        ) { node async throws in
            node.cluster.submit("task_1")
            async let first = node.get(Self.path, Self.stream)
            try await node.until("amas_event_streams_active 1")
            async let other = node.get(Self.path, Self.stream)
            try await node.until("amas_event_streams_active 2")
            #expect(try await node.get("/api/v1/tasks/task_1").status == 200)
            let second = try await node.get(Self.path, Self.stream)
            #expect(second.status == 503 && second.problem == "overloaded")
            await #expect(throws: WebSocketClient.Refused.self) { _ = try await WebSocketClient.open(node) }
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            #expect(try await first.status == 200)
            #expect(try await other.status == 200)
            try await node.until("amas_event_streams_active 0")
            #expect(try await node.get(Self.path, Self.stream).status == 200)
        }
    }

    @Test("a draining node ends its streams at once, and spreads their return")
    func drain() async throws {
        try await TestNode.run { node async throws in
            node.cluster.submit("task_1")
            async let reply = node.get(Self.path, Self.stream)
            try await node.until("amas_event_streams_active 1")
            await node.server.drain()
            let text = try await reply.text
            #expect(text.hasPrefix("retry: 1000\n\n") && text.split(separator: "retry: ").count == 2)
            #expect(!text.contains("task_completed"))
            #expect(try await node.get(Self.path, Self.stream).problem == "not_ready")
        }
    }

    @Test("where events are lost, the client is told and shown the task as it is, never a part")
    func lost() async throws {
        var settings = Settings()
        settings.eventWindowCount = 4
        try await TestNode.run(cluster: TestCluster(settings: settings)) { node async throws in
            node.cluster.submit("task_1")
            for number in 2...9 { node.cluster.submit("task_\(number)") }
            let page = try await node.get(Self.path)
            #expect(page.json["partial"]?.bool == true && page.json["events"]?.array?.isEmpty == true)
            async let reply = node.get(Self.path, Self.stream)
            try await node.until("amas_event_streams_active 1")
            node.cluster.start("task_1")
            node.cluster.complete("task_1")
            let first = try #require(try await events(reply).first)
            let reset = try JSONReader.read(Array(first.data.utf8))
            #expect(reset["type"]?.stringValue == "reset" && reset["reason"]?.stringValue == "events_missing")
            #expect(reset["snapshot"]?["task_id"]?.stringValue == "task_1")
        }
    }

    @Test("unknown tasks have no history, and wrong offsets are named")
    func refusals() async throws {
        try await TestNode.run { node async throws in
            #expect(try await node.get(Self.path).status == 404)
            #expect(try await node.get(Self.path, Self.stream).status == 404)
            node.cluster.submit("task_1")
            #expect(try await node.get("\(Self.path)?after=soon").fields == ["after"])
            #expect(try await node.get(Self.path, ["Last-Event-ID": "x"]).fields == ["Last-Event-ID"])
        }
    }

    @Test("who has approved a step is in the history, with the question")
    func approvals() async throws {
        try await StoredNode.run { setting in
            let plan = #"{"steps":[{"id":"look","agent":"code_analysis","requires_approval":true}]}"#
            let made = try await setting.node.post(
                "/api/v1/tasks", #"{"title":"t","task_type":"code_analysis","target":".","plan":\#(plan)}"#)
            let id = made.json["task_id"]?.stringValue ?? ""
            let body = #"{"reason":"as agreed"}"#
            #expect(try await setting.node.post("/api/v1/tasks/\(id)/approve", body).status == 202)
            let events = try await setting.node.get("/api/v1/tasks/\(id)/events").json["events"]?.array ?? []
            let given = try #require(events.first { $0["event"]?.stringValue == "approval_given" }?["data"])
            #expect(given["decided_by"]?.stringValue == "operator" && given["reason"]?.stringValue == "as agreed")
            #expect(events.contains { $0["event"]?.stringValue == "approval_required" })
        }
    }
}
