import Access
import JSON
import LoopbackClient
import LoopbackServer
import Testing

@testable import APICore

@Suite("The operator's policy")
struct PolicyTests {
    /// Runs a node whose policy forbids the questions that contain one of the texts.
    private func run(forbidding texts: [String], _ body: (TestNode, LoopbackServer) async throws -> Void) async throws {
        try await run(where: { question in !texts.contains { question.contains($0) } }, body)
    }

    /// - Parameter isAllowed: is shown what the policy is asked.
    private func run(
        configure: (inout APIConfiguration) -> Void = { _ in }, where isAllowed: @escaping @Sendable (String) -> Bool,
        _ body: (TestNode, LoopbackServer) async throws -> Void
    ) async throws {
        let agent = try LoopbackServer { connection, request in
            try connection.respond(200, #"{"result":\#(isAllowed(request.text))}"#)
            return .keep
        }
        defer { agent.stop() }
        let others = try OtherServers(policy: agent)
        try await TestNode.runWithUsers(others: others, configure: configure) { try await body($0, agent) }
    }

    @Test("it takes away what the roles allow, also of what is one's own, and gives nothing")
    func narrowing() async throws {
        try await run(forbidding: [#""task:create""#, #""owner":"ann""#]) { node, _ async throws in
            let (ann, bob) = (try await node.newcomer("ann", .user), try await node.newcomer("bob", .user))
            #expect(try await node.request("GET", "/api/v1/tasks", key: ann).status == 200)
            let refused = try await node.request("POST", "/api/v1/tasks", body: "{}", key: ann)
            #expect(refused.status == 403 && refused.json["detail"]?.stringValue?.contains("policy") == true)
            for (creator, key, status) in [("ann", ann, 403), ("bob", bob, 202), ("bob", ann, 403)] {
                let task = "task_\(creator)_\(status)"
                node.cluster.submit(task, by: creator)
                let reply = try await node.request("POST", "/api/v1/tasks/\(task)/cancel", key: key)
                #expect(reply.status == status, "\(creator): \(reply.text)")
            }
            let reader = try await node.newcomer("eve", .viewer)
            #expect(try await node.request("GET", "/api/v1/users", key: reader).status == 403)
        }
    }

    @Test("a task depends on none that its creator may not read: its result would tell of it")
    func dependencies() async throws {
        try await run(forbidding: [#""id":"task_secret""#]) { node, _ async throws in
            let ann = try await node.newcomer("ann", .user)
            for (task, status) in [("task_secret", 403), ("task_open", 201)] {
                node.cluster.submit(task, by: "bob")
                let body = #"{"title":"t","task_type":"code_analysis","target":".","depends_on":["\#(task)"]}"#
                let reply = try await node.request("POST", "/api/v1/tasks", body: body, key: ann)
                #expect(reply.status == status, "\(reply.text)")
            }
        }
    }

    @Test("tasks that it hides are in no list, count nowhere and cannot be read, whoever has made them")
    func lists() async throws {
        try await run(forbidding: [#""owner":"bob""#, #""owner":"oidc:eve""#]) { node, _ async throws in
            let ann = try await node.newcomer("ann", .user)
            try await node.makeUser("bob", [.user])
            for (number, creator) in ["ann", "bob", "oidc:eve", "oidc:tom", "ann"].enumerated() {
                node.cluster.submit("task_\(number)", by: creator)
            }
            for (query, ids) in [("", ["task_4", "task_3", "task_0"]), ("?created_by=bob", [])] {
                let list = try await node.request("GET", "/api/v1/tasks\(query)", key: ann)
                #expect(list.json["tasks"]?.array?.compactMap { $0["task_id"]?.stringValue } == ids, "\(query)")
                #expect(list.json["total"]?.integer == Int64(ids.count), "\(query)")
            }
            for path in ["", "/progress", "/events", "/executions"] {
                #expect(try await node.request("GET", "/api/v1/tasks/task_0\(path)", key: ann).status == 200)
                #expect(try await node.request("GET", "/api/v1/tasks/task_1\(path)", key: ann).status == 403, "\(path)")
            }
        }
    }

    @Test("users whom it hides from an administrator, and what it hides of the audit chain, are in no list either")
    func otherLists() async throws {
        let isAllowed: @Sendable (String) -> Bool = { question in
            !question.contains(#"bob""#) || !question.contains("user:read") && !question.contains("audit:read")
        }
        try await run(where: isAllowed) { node, _ async throws in
            let (ann, bob) = (try await node.newcomer("ann", .admin), try await node.newcomer("bob", .user))
            #expect(
                try await node.request("POST", "/api/v1/auth/api-keys", body: #"{"title":"k"}"#, key: bob).status == 201
            )
            let users = try await node.request("GET", "/api/v1/users", key: ann)
            #expect(users.json["users"]?.array?.compactMap { $0["name"]?.stringValue } == ["ann"])
            #expect(try await node.request("GET", "/api/v1/users/bob", key: ann).status == 403)
            let records = try await node.request("GET", "/api/v1/audit", key: ann).json["records"]?.array ?? []
            let actors = Set(records.compactMap { $0["actor"]?.stringValue })
            #expect(actors.contains("ann") && !actors.contains("bob"))
            #expect(node.auditRecords.contains { $0["actor"]?.stringValue == "bob" })
        }
    }

    @Test("nobody hears of tasks that it hides: not live, nor in a replay, nor in a snapshot, nor on their own channel")
    func events() async throws {
        try await run(forbidding: [#""owner":"bob""#]) { node, _ async throws in
            let ann = try await node.newcomer("ann", .viewer)
            node.cluster.submit("task_1", by: "bob")
            node.cluster.submit("task_2", by: "ann")
            let client = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: ann)
            let start = try await client.subscribe("tasks")
            #expect(start["snapshot"]?["tasks"]?.array?.map { $0["task_id"]?.stringValue } == ["task_2"])
            #expect(try await client.subscribe("task:task_1")["code"]?.stringValue == "forbidden")
            // Of most of them the node has never heard, and must ask first.
            let creators = ["ann", "bob", "carol", "dave"]
            for number in 3...22 { node.cluster.submit("task_\(number)", by: creators[number % 4]) }
            let shown = (3...22).filter { $0 % 4 != 1 }.map { "task_\($0)" }
            #expect(try await client.tasksCreated(shown.count) == shown)
            let late = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: ann)
            _ = try await late.subscribe("tasks", since: ("test.1", try #require(start["offset"]?.stringValue)))
            #expect(try await late.tasksCreated(shown.count) == shown)
            try node.cluster.reinstallSnapshot()
            let reset = try await client.nextMessage()["snapshot"]?["tasks"]?.array
            #expect(reset?.count == shown.count + 1)
        }
    }

    @Test("a hidden task's channel is refused also while the cached decision expires")
    func expiringDenial() async throws {
        try await run(forbidding: [#""owner":"bob""#]) { node, _ async throws in
            let ann = try await node.newcomer("ann", .viewer)
            node.cluster.submit("task_1", by: "bob")
            let client = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: ann)
            // A decision is cached for five seconds.
            let end = ContinuousClock.now + .seconds(7)
            repeat {
                #expect(try await client.subscribe("task:task_1")["code"]?.stringValue == "forbidden")
                try await Task.sleep(for: .milliseconds(400))
            } while ContinuousClock.now < end
        }
    }

    @Test("an event stream ends when it forbids to read on, and a WebSocket when nobody knows whether one may")
    func changes() async throws {
        let changes = Journal<String>()
        try await run(
            configure: { $0.limits.streamHeartbeatSeconds = 1 }, where: { _ in changes.events.isEmpty }
        ) { node, agent async throws in
            let ann = try await node.newcomer("ann", .user)
            node.cluster.submit("task_1", by: "ann")
            let client = try await WebSocketClient.open(try await RawConnection.open(port: node.port), key: ann)
            #expect(try await client.subscribe("tasks")["type"]?.stringValue == "subscribed")
            let stream = try await RawConnection.open(port: node.port)
            try await stream.send(
                "GET /api/v1/tasks/task_1/events HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(ann)\r\n"
                    + "Accept: text/event-stream\r\n\r\n")
            while stream.buffer.firstRange(of: Array("task_created".utf8)) == nil {
                guard await stream.readMore() else { throw ConnectionEnded() }
            }
            changes.add("everything is forbidden")
            #expect(await stream.response() != nil)
            agent.stop()
            node.cluster.submit("task_2", by: "carol")
            #expect(await client.closeCode() == 1013)
        }
    }

    @Test("a WebSocket has only the channels that it leaves, and none opens without any")
    func sockets() async throws {
        try await run(forbidding: [#""provider:read""#, #""id":"eve""#]) { node, _ async throws in
            let (ann, eve) = (try await node.newcomer("ann", .viewer), try await node.newcomer("eve", .viewer))
            let connection = try await RawConnection.open(port: node.port)
            let client = try await WebSocketClient.open(connection, key: ann)
            #expect(try await client.subscribe("tasks")["type"]?.stringValue == "subscribed")
            #expect(try await client.subscribe("providers")["code"]?.stringValue == "forbidden")
            #expect(try await node.request("GET", "/api/v1/ws", WebSocketClient.handshake, key: eve).status == 403)
        }
    }

    @Test("without its answer nothing is allowed but probes, and the operator's administration")
    func outage() async throws {
        try await run(forbidding: []) { node, agent async throws in
            let ann = try await node.newcomer("ann", .admin)
            agent.stop()
            for path in ["/api/v1/tasks", "/api/v1/users", "/openapi.json"] {
                let reply = try await node.request("GET", path, key: ann)
                #expect(reply.status == 503 && reply.problem == "policy_unavailable", "\(path)")
                #expect(reply.headers["retry-after"] == "1")
            }
            #expect(try await node.get("/api/v1/tasks").status == 503)
            for path in ["/readyz", "/metrics", "/api/v1/cluster", "/api/v1/cluster/settings", "/api/v1/users"] {
                #expect(try await node.get(path).status == 200, "\(path)")
            }
            let counted = #"amas_policy_decisions_total{decision="unavailable"}"#
            #expect(try await node.get("/metrics").text.contains(counted))
        }
    }
}

extension WebSocketClient {
    /// Those of the next `count` events of this kind.
    fileprivate func tasksCreated(_ count: Int) async throws -> [String] {
        var created: [String] = []
        while created.count < count {
            let next = Seen(try await nextMessage())
            if next.event == "task_created" { created.append(next.task) }
        }
        return created
    }
}
