import Access
import JSON
import LoopbackClient
import Synchronization
import Telemetry
import Testing

@testable import APICore

/// Lets in whoever says who it is and for how many seconds: `ann.90`.
private final class TimedAccess: AccessPolicy {
    private let out = Mutex<Set<String>>([])

    func authenticate(_ authorization: String?, from origin: Origin) -> Result<Principal, AccessRefusal> {
        guard let authorization else { return .failure(.missing) }
        if authorization.hasSuffix(TestNode.key) {
            return .success(Principal(name: "operator", credential: .operatorKey, roles: [.admin]))
        }
        let parts = authorization.dropFirst("Bearer ".count).split(separator: ".")
        guard parts.count == 2, let seconds = UInt64(parts[1]) else { return .failure(.invalid) }
        let name = String(parts[0])
        return .success(
            Principal(
                name: name, credential: .login(id: name), roles: [.admin],
                expiresAt: UInt64(WallTime.system().microsecondsSince1970) + seconds * 1_000_000))
    }

    func current(_ principal: Principal) -> Principal? {
        out.withLock { $0.contains(principal.name) } ? nil : principal
    }

    func logOut(_ name: String) { out.withLock { _ = $0.insert(name) } }
}

@Suite("Who may listen, how many, and for how long")
struct SocketAccessTests {
    private static let stream = ["Accept": "text/event-stream"]

    private func open(_ node: TestNode, _ key: String?, path: String = "/ws") async throws -> WebSocketClient {
        try await WebSocketClient.open(try await RawConnection.open(port: node.port), path: path, key: key)
    }

    /// What a handshake is refused with.
    private func refusal(_ node: TestNode, _ key: String?) async throws -> HTTPReply? {
        do {
            _ = try await open(node, key)
            return nil
        } catch let refused as WebSocketClient.Refused {
            return refused.reply
        }
    }

    @Test("tasks of another tenant are on no channel: neither live, nor in a replay, nor in a snapshot")
    func tenants() async throws {
        try await TestNode.run { node async throws in
            let client = try await WebSocketClient.open(node)
            var start = ""
            for channel in ["task:task_1", "agents", "tasks"] {
                start = try #require(try await client.subscribe(channel)["offset"]?.stringValue)
            }
            node.cluster.submit("task_1", tenant: "other")
            node.cluster.submit("task_2")
            #expect(try await client.events(1).map(\.task) == ["task_2"])
            let late = try await WebSocketClient.open(node)
            _ = try await late.subscribe("tasks", since: ("test.1", start))
            #expect(try await late.events(1).map(\.task) == ["task_2"])
            let tasks = try await late.subscribe("agents")["snapshot"]?["tasks"]?.array
            #expect(tasks?.map { $0["task_id"]?.stringValue } == ["task_2"])
            #expect(try await late.subscribe("task:task_1")["snapshot"]?["status"] == nil)
        }
    }

    // MARK: Time

    @Test("who is told that the credential ends shows a newer one and stays; who does not is closed with 4401")
    func refresh() async throws {
        try await TestNode.run(
            access: TimedAccess(), configure: { $0.limits.accessCheckMilliseconds = 20 }
        ) { node async throws in
            let client = try await open(node, "ann.50")
            let notice = try await client.nextMessage()
            #expect(notice["event"]?.stringValue == "auth_expiring" && notice["ephemeral"]?.bool == true)
            #expect(notice["data"]?["expires_at"]?.stringValue != nil)
            for (token, code) in [("bob.900", "forbidden"), ("ann", "unauthenticated"), ("", "unauthenticated")] {
                try await client.send(#"{"type":"refresh","id":"r","token":"\#(token)"}"#)
                let answer = try await client.nextMessage()
                #expect(answer["code"]?.stringValue == code && answer["id"]?.stringValue == "r", "\(token)")
            }
            try await client.send(#"{"type":"refresh","token":"ann.900"}"#)
            #expect(try await client.nextMessage()["type"]?.stringValue == "refreshed")
            #expect(try await client.subscribe("tasks")["type"]?.stringValue == "subscribed")
            node.cluster.submit("task_1")
            #expect(try await client.events(1).map(\.task) == ["task_1"], "nothing more is said of the old one")
            try await client.send(#"{"type":"refresh","token":"ann.1"}"#)
            #expect(try await client.nextMessage()["type"]?.stringValue == "refreshed")
            #expect(try await client.nextMessage()["event"]?.stringValue == "auth_expiring")
            #expect(await client.closeCode() == 4401)
        }
    }

    @Test("a refreshed credential that allows less is not taken: what is subscribed to may need more")
    func weaker() async throws {
        let access = WeakeningAccess()
        try await TestNode.run(access: access) { node async throws in
            let client = try await open(node, "any")
            access.role.withLock { $0 = .viewer }
            try await client.send(#"{"type":"refresh","token":"any"}"#)
            #expect(try await client.nextMessage()["code"]?.stringValue == "forbidden")
        }
    }

    private final class WeakeningAccess: AccessPolicy {
        let role = Mutex(Role.admin)

        func authenticate(_ authorization: String?, from origin: Origin) -> Result<Principal, AccessRefusal> {
            .success(Principal(name: "ann", credential: .login(id: "a"), roles: [role.withLock { $0 }]))
        }
    }

    @Test("an event stream tells the end of the credential too, and ends with the login although nothing happens")
    func streams() async throws {
        let access = TimedAccess()
        try await TestNode.run(
            access: access,
            configure: {
                $0.limits.accessCheckMilliseconds = 20
                $0.limits.streamHeartbeatSeconds = 600
            }
        ) { node async throws in
            node.cluster.submit("task_1")
            let path = "/api/v1/tasks/task_1/events"
            let expired = try await node.request("GET", path, Self.stream, key: "bob.1")
            #expect(expired.text.contains("auth_expiring"))
            let connection = try await RawConnection.open(port: node.port)
            try await connection.send(
                "GET \(path) HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ann.50\r\nAccept: text/event-stream\r\n\r\n")
            while connection.buffer.firstRange(of: Array("auth_expiring".utf8)) == nil {
                guard await connection.readMore() else { throw ConnectionEnded() }
            }
            access.logOut("ann")
            #expect(await connection.response() != nil)
        }
    }

    // MARK: Places

    @Test("one user has so many WebSockets and streams on a node, and others have theirs; who leaves makes room")
    func callers() async throws {
        try await TestNode.run(
            access: TimedAccess(),
            configure: {
                $0.limits.socketsPerUser = 2
                // No ping finds out who is gone.
                $0.limits.heartbeatSeconds = 86_400
            }
        ) { node async throws in
            node.cluster.submit("task_1")
            let first = try await open(node, "ann.900")
            #expect(try await refusal(node, "ann.900") == nil)
            let refused = try #require(try await refusal(node, "ann.900"))
            #expect(refused.status == 429 && refused.problem == "rate_limited" && refused.headers["retry-after"] != nil)
            let stream = try await node.request("GET", "/api/v1/tasks/task_1/events", Self.stream, key: "ann.900")
            #expect(stream.status == 429)
            #expect(try await refusal(node, "bob.900") == nil)
            first.connection.close()
            // The node notices a moment later.
            while try await refusal(node, "ann.900") != nil {}
        }
    }

    @Test("the operator's own key has no limit, and a browser is told by the close code: it sees no status")
    func browsers() async throws {
        try await TestNode.runWithUsers(configure: { $0.limits.socketsPerUser = 1 }) { node async throws in
            for _ in 0..<3 { #expect(try await refusal(node, TestNode.key) == nil) }
            let token = try await node.newcomer("ann", .user)
            let first = try await open(node, token)
            let reply = try await node.request("POST", "/api/v1/auth/ws-ticket", key: token)
            let ticket = try #require(reply.json["ticket"]?.stringValue)
            let second = try await open(node, nil, path: "/ws?ticket=\(ticket)")
            #expect(await second.closeCode() == 4429)
            #expect(try await first.subscribe("tasks")["type"]?.stringValue == "subscribed")
        }
    }

    @Test("when too many come at once the others are told when to come again, before anybody looks who they are")
    func crowd() async throws {
        try await TestNode.run(
            configure: {
                $0.limits.socketBurst = 2
                $0.limits.socketsPerSecond = 0
            }
        ) { node async throws in
            let first = try await open(node, TestNode.key)
            #expect(try await refusal(node, "nobody")?.status == 401)
            for key in [TestNode.key, "nobody", nil] {
                let refused = try #require(try await refusal(node, key))
                #expect(refused.status == 503 && refused.problem == "overloaded")
                #expect((1...5).contains(Int(refused.headers["retry-after"] ?? "") ?? 0))
            }
            #expect(try await node.get("/metrics").text.contains(#"rejections_total{reason="sockets"} 3"#))
            #expect(try await first.subscribe("tasks")["type"]?.stringValue == "subscribed")
        }
    }
}
