import APISupport
import Access
import ClusterState
import Foundation
import JSON
import LoopbackClient
import LoopbackServer
import Orchestration
import SwiftProtobuf
import Synchronization
import Testing

@testable import APICore

@Suite("Shares of users", .timeLimit(.minutes(10)))
struct UserSharesTests {
    private static let task: JSONValue = [
        "title": "t", "task_type": "code_analysis", "target": ".", "auto_execute": false,
    ]
    private static let secret: String = "the-webhook-secret"

    private func definition(of kind: String, named name: String, _ rig: AutomationRig) -> JSONValue {
        switch kind {
        case "rule": ["name": .string(name), "source": "tasks", "events": ["task.cancelled"], "task": Self.task]
        case "schedule": ["name": .string(name), "cron": "@yearly", "task": Self.task]
        default:
            [
                "name": .string(name), "platform": "n8n", "config": ["base_url": .string(rig.platform.url(""))],
                "credentials": ["webhook_secret": .string(Self.secret)],
            ]
        }
    }

    /// Copies the first document of a collection, which is much faster than a request for each.
    private func addCopies(_ count: Int, in collection: String, of cluster: TestCluster) throws {
        let documents: [StoredDocument] = Array(cluster.state.documents("default", collection))
        var change = DocumentChange()
        change.collection = collection
        change.record = try #require(documents.first).record
        change.record.queue = ""
        for start in stride(from: 0, to: count, by: 250) {
            var command = DocumentsChanged()
            for number in start..<min(start + 250, count) {
                change.id = "copy\(number)"
                command.changes.append(change)
            }
            _ = cluster.apply(.documentsChanged(command), inSession: true)
        }
    }

    @Test(
        "one user reaches a table's limit, and another can still add to it",
        arguments: [("rule", 1_000), ("integration", 1_000), ("schedule", 10_000)])
    func tables(kind: String, limit: Int) async throws {
        try await AutomationRig.run { rig in
            let path = "/\(kind)s"
            try await rig.call("POST", path, definition(of: kind, named: "first", rig))
            try addCopies(limit - 2, in: kind, of: rig.node.cluster)
            try await rig.call("POST", path, definition(of: kind, named: "last", rig))
            try await rig.call("POST", path, definition(of: kind, named: "more", rig), expect: 409)
            let bob: String = try await rig.node.newcomer("bob", .manager)
            try await rig.call("POST", path, definition(of: kind, named: "more", rig), key: bob)
        }
    }

    @Test("the backlog of one user's integration stops only that user, and drops no action")
    func backlog() async throws {
        try await AutomationRig.run(cluster: smallCluster()) { rig in
            let bob: String = try await rig.node.newcomer("bob", .manager)
            try await rig.call("POST", "/integrations", definition(of: "integration", named: "full", rig))
            try await rig.call("POST", "/integrations", definition(of: "integration", named: "other", rig), key: bob)
            let small: JSONValue = ["action": "trigger_webhook", "parameters": ["path": "a"]]
            let action: JSONValue = ["integration": "full", "action": "trigger_webhook", "parameters": ["path": "a"]]
            try await rig.call(
                "POST", "/rules", ["name": "report", "source": "tasks", "events": ["task.cancelled"], "action": action])
            try await rig.call("PATCH", "/integrations/full", ["enabled": false])
            try await rig.call("POST", "/integrations/full/trigger", small)
            let repeatable: [String: String] = ["Idempotency-Key": "first"]
            try await rig.call("POST", "/integrations/full/trigger", small, headers: repeatable)

            let event: JSONValue = ["text": .string(String(repeating: "word ", count: 400))]
            func hook(_ name: String, _ id: Int, expect status: Int) async throws {
                try await rig.call(
                    "POST", "/integrations/webhooks/n8n?integration=\(name)", event, expect: status,
                    headers: ["webhook-id": "\(id)"], key: Self.secret)
            }
            var id: Int = 0
            while rig.node.cluster.state.documentBytes.used < 100_000, id < 200 {
                try await hook("full", id, expect: 200)
                id += 1
            }
            try addCopies(5, in: "event", of: rig.node.cluster)
            try await hook("full", id, expect: 503)
            try await hook("full", 0, expect: 200)
            try await rig.call("POST", "/integrations/full/trigger", small, expect: 503)
            try await rig.call("POST", "/integrations/full/trigger", small, headers: repeatable)

            try await hook("other", 0, expect: 200)
            try await rig.call("POST", "/integrations/other/trigger", small, key: bob)
            try await rig.call("POST", "/tasks", Self.task, expect: 503)
            let created: JSONValue = try await rig.call("POST", "/tasks", Self.task, key: bob)
            try await rig.call("POST", "/tasks/\(created["task_id"]?.stringValue ?? "")/cancel", [:])
            try await rig.until("/rules/report") { rule in
                rule["last_firing"]?["error"]?.stringValue?.hasPrefix("skipped, because the memory") == true
            }
        }
    }

    /// Copies the first open document of a collection. The copies are in no queue, so they stay.
    private func fill(to bytes: UInt64, withCopiesIn collection: String, of cluster: TestCluster) throws {
        let documents: [StoredDocument] = cluster.state.documents("default", collection).filter { !$0.record.isHistory }
        let original: StoredDocument = try #require(documents.first)
        var change = DocumentChange()
        change.collection = collection
        change.record.tags = original.record.tags
        change.record.body = original.record.body
        for number in 0..<1_000 where cluster.state.documentBytes.used < bytes {
            var command = DocumentsChanged()
            change.id = "\(original.id)-\(number)"
            command.changes = [change]
            _ = cluster.apply(.documentsChanged(command), inSession: true)
        }
    }

    private func cancelNewTask(_ rig: AutomationRig, _ task: JSONValue = UserSharesTests.task, key: String) async throws
    {
        let created: JSONValue = try await rig.call("POST", "/tasks", task, key: key)
        try await rig.call("POST", "/tasks/\(created["task_id"]?.stringValue ?? "")/cancel", [:])
    }

    private func smallCluster() -> TestCluster {
        var limits = Limits.version1
        limits.liveDocumentBytes = 100_000
        return TestCluster(initial: ClusterState(limits: limits))
    }

    @Test("a user's callbacks count towards their share in sum")
    func callbacks() async throws {
        try await AutomationRig.run(cluster: smallCluster(), reply: { _, _ in .json(500, "{}") }) { rig in
            let bob: String = try await rig.node.newcomer("bob", .manager)
            let task: JSONValue = [
                "title": "t", "task_type": "code_analysis", "target": ".", "auto_execute": false,
                "callback_url": .string(rig.platform.url("/done")),
            ]
            try await cancelNewTask(rig, task, key: bob)
            try await rig.until("/automation") { $0["pending_deliveries"] == 1 }
            try fill(to: 120_000, withCopiesIn: "delivery", of: rig.node.cluster)
            try await rig.call("POST", "/tasks", Self.task, expect: 503, key: bob)
            try await rig.call("POST", "/tasks", Self.task)
        }
    }

    @Test("a user who has all requests in flight is refused, and another is served")
    func requests() async throws {
        try await TestNode.runWithUsers { node async throws in
            let ann: String = try await node.newcomer("ann", .user)
            let bob: String = try await node.newcomer("bob", .user)
            let limit: Int = APILimits().requestsInFlight
            let condition: ServerCondition = node.api.context.condition
            while condition.requests.withLock({ $0.total }) > 0 { try await Task.sleep(for: .milliseconds(1)) }
            _ = condition.requests.withLock { $0.take(limit, for: "ann", limit: limit, reserve: 0) }
            #expect(try await node.request("GET", "/api/v1/agents", key: ann).status == 503)
            #expect(try await node.request("GET", "/api/v1/agents", key: bob).status == 200)
        }
    }

    @Test("a user who has all waits cannot wait again, and another can")
    func waits() async {
        let waits = Waits()
        let during: [Bool]? = await waits.run(limit: 1) {
            let same: Bool? = await waits.run(limit: 1) { true }
            let other: Bool? = await Waits.$owner.withValue("bob") { await waits.run(limit: 1) { true } }
            return [same != nil, other != nil]
        }
        let afterwards: Bool? = await waits.run(limit: 1) { true }
        #expect(during == [false, true] && afterwards == true)
    }

    @Test("at the limit of connections an idle one is closed, and one with a request stays")
    func connections() async throws {
        try await TestNode.run(configure: { ($0.limits.connections, $0.limits.idleSeconds) = (2, 3_600) }) {
            node async throws in
            let body: String = Self.task.text
            let busy = try await RawConnection.open(port: node.port)
            try await busy.send(
                "POST /api/v1/tasks HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(TestNode.key)\r\n"
                    + "Content-Type: application/json\r\nExpect: 100-continue\r\nContent-Length: \(body.utf8.count)\r\n\r\n"
            )
            _ = await busy.read("HTTP/1.1 100 Continue\r\n\r\n".utf8.count)
            let idle = try await RawConnection.open(port: node.port)
            let isOpen: Bool = await idle.readMore()
            #expect(!isOpen)
            try await busy.send(body)
            #expect(await busy.response()?.status == 201)
        }
    }

    @Test("a user who has all memory for bodies can send only short ones, and another user is served")
    func bodies() async throws {
        try await TestNode.runWithUsers { node async throws in
            let ann: String = try await node.newcomer("ann", .user)
            let bob: String = try await node.newcomer("bob", .user)
            let limit: Int = APILimits().valueBytesInFlight
            let condition: ServerCondition = node.api.context.condition
            _ = condition.withBodyBytes(isProxied: false) { $0.take(limit, for: "ann", limit: limit, reserve: 0) }
            let long: String = Self.task.text + String(repeating: " ", count: 17_000)
            #expect(try await node.request("POST", "/api/v1/tasks", body: Self.task.text, key: ann).status == 201)
            #expect(try await node.request("POST", "/api/v1/tasks", body: long, key: bob).status == 201)
            #expect(try await node.request("POST", "/api/v1/tasks", body: long, key: ann).status == 503)
            while condition.withBodyBytes(isProxied: false, { $0.total }) > limit {
                try await Task.sleep(for: .milliseconds(1))
            }
        }
    }
}
