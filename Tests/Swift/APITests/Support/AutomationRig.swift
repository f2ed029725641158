import APISupport
import Automation
import ClusterState
import Foundation
import JSON
import LoopbackClient
import LoopbackServer
import Synchronization
import Testing

/// A node that runs automation, and a platform on loopback whose responses a test scripts.
struct AutomationRig: Sendable {
    enum Reply {
        case json(Int, String, headers: [String] = [])
        /// The connection is closed without a response.
        case dropped
    }

    let node: TestNode
    let platform: LoopbackServer
    private let received: Received

    private final class Received: Sendable {
        let requests = Mutex<[LoopbackRequest]>([])
    }

    var requests: [LoopbackRequest] { received.requests.withLock { $0 } }
    var tasks: [TaskView] { node.cluster.state.tasks(tenant: "default", limit: 1_000).tasks.reversed() }

    /// - Parameter reply: gets a request and those before it.
    static func run(
        cluster: TestCluster = TestCluster(),
        reply: @escaping @Sendable (LoopbackRequest, [LoopbackRequest]) -> Reply = { _, _ in
            .json(200, #"{"ok":true,"ts":"1.2"}"#)
        },
        _ body: (AutomationRig) async throws -> Void
    ) async throws {
        let received = Received()
        let platform = try LoopbackServer { connection, request in
            let earlier = received.requests.withLock { requests in
                defer { requests.append(request) }
                return requests
            }
            guard case .json(let status, let text, let headers) = reply(request, earlier) else { return .close }
            try connection.respond(status, headers: headers, text)
            return .keep
        }
        defer { platform.stop() }
        var others = OtherServers()
        others.allowsLoopback = true
        try await TestNode.runWithUsers(cluster: cluster, others: others) { node in
            try String(repeating: "ab", count: 32).write(
                to: node.folder.appendingPathComponent("keyring"), atomically: true, encoding: .utf8)
            let dispatcher = Task {
                await Dispatcher(node.automation, intake: node.api.submission, clockCheckInterval: .milliseconds(50))
                    .run(on: node.cluster)
            }
            defer { dispatcher.cancel() }
            try await body(AutomationRig(node: node, platform: platform, received: received))
            dispatcher.cancel()
            await dispatcher.value
        }
    }

    @discardableResult
    func call(
        _ method: String, _ path: String, _ body: JSONValue? = nil, expect status: Int? = nil,
        headers: [String: String] = [:],
        key: String? = TestNode.key, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> JSONValue {
        let text = body.map { String(decoding: $0.written(), as: UTF8.self) }
        let reply = try await node.request(method, "/api/v1" + path, headers, body: text, key: key)
        #expect(
            status.map { $0 == reply.status } ?? (reply.status < 300), "\(reply.status) \(reply.text)",
            sourceLocation: sourceLocation)
        return JSONValue.read(reply.body) ?? .null
    }

    func connect(_ platform: String, config: [String: JSONValue] = [:], credentials: JSONValue) async throws {
        let common: [String: JSONValue] = ["base_url": .string(self.platform.url("")), "requests_per_minute": 60_000]
        let config = JSONValue(members: common.merging(config) { $1 })
        try await call(
            "POST", "/integrations",
            ["name": .string(platform), "platform": .string(platform), "config": config, "credentials": credentials])
    }

    func connectSlack() async throws {
        try await connect("slack", config: ["channel": "C1"], credentials: ["token": "slack-token-1"])
    }

    /// - Returns: the delivery's path.
    func trigger(_ integration: String, _ action: String, _ parameters: JSONValue) async throws -> String {
        let delivery = try await call(
            "POST", "/integrations/\(integration)/trigger", ["action": .string(action), "parameters": parameters])
        return "/deliveries/" + (try #require(delivery["delivery_id"]?.stringValue))
    }

    /// Reads the path until the condition holds.
    /// - Parameter skipping: seconds by which the clock is set forward between two reads.
    @discardableResult
    func until(
        _ path: String, skipping: Int64 = 0, sourceLocation: SourceLocation = #_sourceLocation,
        _ condition: (JSONValue) -> Bool
    ) async throws -> JSONValue {
        let end = ContinuousClock.now + .seconds(60)
        while true {
            let value = try await call("GET", path)
            if condition(value) { return value }
            try #require(
                ContinuousClock.now < end, "\(String(decoding: value.written(), as: UTF8.self))",
                sourceLocation: sourceLocation)
            node.clock.skip(seconds: skipping)
            try await Task.sleep(for: .milliseconds(20))
        }
    }

    func settle() async throws {
        try await until("/automation") { $0["pending_events"] == 0 && $0["pending_deliveries"] == 0 }
    }
}

extension JSONValue {
    var text: String { String(decoding: written(), as: UTF8.self) }
}
