import Access
import AgentRuntime
import Automation
import ClusterState
import Foundation
import JSON
import LoopbackClient
import LoopbackServer
@testable import Orchestration
import SwiftProtobuf
import Testing

@Suite("Integrations and their deliveries")
struct DeliveryTests {
    private static let posted = AutomationRig.Reply.json(200, #"{"ok":true,"ts":"1.2","channel":"C1"}"#)

    @Test("credentials are never returned, and moving an integration needs them again")
    func credentials() async throws {
        try await AutomationRig.run { request, _ in
            .json(200, #"{"ok":false,"error":"\#(request["authorization"] ?? "")"}"#)
        } _: { rig in
            try await rig.connectSlack()
            let delivery = try await rig.until(try await rig.trigger("slack", "custom_message", ["text": "a"])) {
                $0["status"] == "failed"
            }
            let shown = [
                delivery, try await rig.call("GET", "/integrations"),
                try await rig.call("POST", "/integrations/slack/test"),
            ]
            #expect(rig.requests[0]["authorization"] == "Bearer slack-token-1")
            #expect(!JSONValue.array(shown).text.contains("slack-token-1") && delivery.text.contains("(secret)"))
            #expect(!"\(rig.node.cluster.proposals)".contains("slack-token-1"))
            let moved: JSONValue = ["base_url": "http://127.0.0.1:1"]
            try await rig.call("PATCH", "/integrations/slack", ["config": moved], expect: 422)
            try await rig.call(
                "PATCH", "/integrations/slack", ["config": moved, "credentials": ["webhook_secret": "w"]], expect: 422)
            let changed = try await rig.call(
                "PATCH", "/integrations/slack",
                ["config": moved, "credentials": ["webhook_secret": "w", "token": .null]])
            #expect(changed["credential_names"] == ["webhook_secret"] && changed["config"]?["channel"] == "C1")
            let secret = try #require(try await rig.call("GET", "/secrets")["secrets"]?[0]?["name"]?.stringValue)
            try await rig.call("DELETE", "/secrets/\(secret)", expect: 403)
            try await rig.call("DELETE", "/integrations/slack")
            #expect(try await rig.call("GET", "/secrets")["total"] == 0)
        }
    }

    @Test("bad input is refused by field, and a repeated request acts once")
    func requests() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            let refused: [(String, JSONValue, String)] = [
                ("/integrations", ["name": "a", "platform": "teams"], "platform"),
                ("/integrations", ["name": "a", "platform": "slack", "config": ["chanel": "C"]], "config.chanel"),
                (
                    "/integrations", ["name": "a", "platform": "slack", "config": ["base_url": "http://10.0.0.1"]],
                    "config.base_url"
                ),
                ("/integrations/slack/trigger", ["action": "shout"], "action"),
                ("/integrations/slack/trigger", ["action": "custom_message"], "parameters"),
                (
                    "/integrations/slack/trigger", ["action": "custom_message", "parameters": ["text": 1]],
                    "parameters.text"
                ),
            ]
            for (path, body, field) in refused {
                #expect(try await rig.call("POST", path, body, expect: 422)["errors"]?[0]?["field"] == .string(field))
            }
            try await rig.call(
                "POST", "/integrations", ["name": "slack", "platform": "slack", "credentials": ["token": "t"]],
                expect: 409)
            let message: JSONValue = ["action": "custom_message", "parameters": ["text": "a"]]
            let keyed: JSONValue = ["action": "custom_message", "parameters": ["text": "b"], "dedupe_key": "k"]
            var ids: Set<JSONValue?> = []
            for (body, headers) in [
                (message, ["Idempotency-Key": "1"]), (message, ["Idempotency-Key": "1"]), (keyed, [:]), (keyed, [:]),
            ] {
                ids.insert(
                    try await rig.call("POST", "/integrations/slack/trigger", body, expect: 202, headers: headers)[
                        "delivery_id"])
            }
            try await rig.settle()
            #expect(ids.count == 2 && rig.requests.count == 2)
            let user = try await rig.node.newcomer("ann", .user)
            try await rig.call("POST", "/integrations/slack/trigger", message, expect: 403, key: user)
            let step: JSONValue = [
                "title": "t", "task_type": "integration",
                "parameters": ["integration": "slack", "action": "custom_message", "arguments": ["text": "a"]],
            ]
            try await rig.call("POST", "/tasks", step, expect: 403, key: user)
            try await rig.call("POST", "/tasks", step, expect: 201)
        }
    }

    @Test("after an unknown outcome, the marker decides whether it is sent again", arguments: [true, false])
    func lookUp(wasPosted: Bool) async throws {
        try await AutomationRig.run { request, earlier in
            guard request.method == "GET" else { return earlier.isEmpty ? .dropped : Self.posted }
            return .json(200, #"{"ok":true,"messages":[\#(wasPosted ? earlier[0].text : "")]}"#)
        } _: { rig in
            try await rig.connectSlack()
            let path = try await rig.trigger("slack", "custom_message", ["text": "a"])
            try await rig.until(path) { $0["status"] == "pending" && $0["attempts"] == 1 }
            #expect(rig.requests.count == 1, "the first request may still take effect")
            rig.node.clock.skip(seconds: 21)
            try await rig.until(path) { $0["status"] == "delivered" }
            #expect(rig.requests.map(\.method) == (wasPosted ? ["POST", "GET"] : ["POST", "GET", "POST"]))
        }
    }

    @Test("an unsafe action with an unknown outcome waits for a user, also on a connection that was used before")
    func uncertain() async throws {
        try await AutomationRig.run { _, earlier in
            earlier.count == 1 ? .dropped : .json(200, "{}")
        } _: { rig in
            try await rig.connect("n8n", credentials: ["webhook_secret": "whsec_c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"])
            try await rig.until(try await rig.trigger("n8n", "trigger_webhook", ["path": "a"])) {
                $0["status"] == "delivered"
            }
            let path = try await rig.trigger("n8n", "trigger_webhook", ["path": "b"])
            try await rig.until(path) { $0["status"] == "uncertain" }
            #expect(try await rig.call("GET", "/deliveries?status=uncertain")["total"] == 1 && rig.requests.count == 2)
            try await rig.call("POST", path + "/redeliver")
            try await rig.until(path) { $0["status"] == "delivered" }
            #expect(rig.requests.count == 3 && rig.requests[1]["webhook-id"] == rig.requests[2]["webhook-id"])
            try await rig.call("POST", path + "/resolve", ["status": "failed"], expect: 409)
        }
    }

    @Test("a rate limit holds back the whole integration and no other")
    func rateLimit() async throws {
        try await AutomationRig.run { _, earlier in
            earlier.isEmpty ? .json(429, "{}", headers: ["Retry-After: 900"]) : Self.posted
        } _: { rig in
            try await rig.connectSlack()
            try await rig.connect("n8n", credentials: ["webhook_secret": "whsec_c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"])
            _ = try await rig.trigger("slack", "custom_message", ["text": "a"])
            try await rig.until("/integrations/slack") { $0["status"] == "rate_limited" }
            _ = try await rig.trigger("slack", "custom_message", ["text": "b"])
            try await rig.until(try await rig.trigger("n8n", "trigger_webhook", ["path": "a"])) {
                $0["status"] == "delivered"
            }
            #expect(rig.requests.count == 2)
            rig.node.clock.skip(seconds: 900)
            try await rig.settle()
            #expect(rig.requests.count == 4)
        }
    }

    @Test("a rate limit ends with the integration's deletion or new credentials", arguments: [true, false])
    func liftedLimit(deletes: Bool) async throws {
        try await AutomationRig.run { _, earlier in
            earlier.isEmpty ? .json(429, "{}", headers: ["Retry-After: 900"]) : Self.posted
        } _: { rig in
            try await rig.connectSlack()
            let path = try await rig.trigger("slack", "custom_message", ["text": "a"])
            try await rig.until("/integrations/slack") { $0["status"] == "rate_limited" }
            if deletes {
                try await rig.call("DELETE", "/integrations/slack")
            } else {
                try await rig.call("PATCH", "/integrations/slack", ["credentials": ["token": "slack-token-2"]])
            }
            try await rig.until(path) { $0["status"]?.stringValue == (deletes ? "failed" : "delivered") }
        }
    }

    @Test("a discarded delivery frees its key")
    func discardedKey() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            try await rig.call("POST", "/automation/pause")
            let body: JSONValue = ["action": "custom_message", "parameters": ["text": "a"], "dedupe_key": "k"]
            let first = try await rig.call("POST", "/integrations/slack/trigger", body)["delivery_id"]
            try await rig.call("POST", "/deliveries/\(first?.stringValue ?? "")/resolve", ["status": "failed"])
            let second = try await rig.call("POST", "/integrations/slack/trigger", body)
            #expect(second["delivery_id"] != first && second["status"] == "pending" && second["integration"] == "slack")
        }
    }

    private static let actionTask: JSONValue = [
        "title": "Post", "task_type": "integration", "target": ".",
        "parameters": ["integration": "slack", "action": "custom_message", "arguments": #"{"text":"a"}"#],
    ]

    @Test("starting another user's action needs the permission to use integrations")
    func borrowedPermission() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            let key = try await rig.node.newcomer("ann", .analyst)
            try await rig.call(
                "POST", "/schedules", ["name": "s", "every_seconds": 600, "enabled": false, "task": Self.actionTask])
            try await rig.call("POST", "/schedules/s/run", expect: 403, key: key)
            try await rig.call("PATCH", "/schedules/s", ["enabled": true], expect: 403, key: key)
            #expect(rig.tasks.isEmpty)
            let id = try await rig.call("POST", "/schedules/s/run")["recent_runs"]?[0]?["task_id"]?.stringValue
            let refusal = try await rig.call("POST", "/tasks/\(id ?? "")/execute", expect: 403, key: key)
            #expect(refusal.text.contains("integration:use"))
        }
    }

    @Test("cancelling a task withdraws its unsent delivery")
    func withdrawn() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            try await rig.call("POST", "/automation/pause")
            let id = try #require(try await rig.call("POST", "/tasks", Self.actionTask)["task_id"]?.stringValue)
            let call = try #require(Self.actionTask["parameters"].flatMap { ActionCall($0) })
            let step = StepAction(
                call: call, identity: id, taskID: id, user: rig.tasks[0].spec.createdBy, title: "", target: "",
                earlier: [])
            let running = Task { try await rig.node.automation.perform(step) }
            try await rig.until("/automation") { $0["pending_deliveries"] == 1 }
            try await rig.call("POST", "/tasks/\(id)/cancel")
            running.cancel()
            try await rig.call("POST", "/automation/resume")
            try await rig.settle()
            #expect(try await rig.call("GET", "/deliveries")["deliveries"]?[0]?["error"] == "the task was cancelled")
            #expect(rig.requests.isEmpty)
        }
    }

    @Test("an unreachable platform opens the breaker, and a delivery is given up after 72 hours")
    func breaker() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            rig.platform.stop()
            let path = try await rig.trigger("slack", "custom_message", ["text": "a"])
            try await rig.until("/integrations/slack", skipping: 1) { $0["status"] == "failing" }
            rig.node.clock.skip(seconds: 73 * 3_600)
            #expect(
                try await rig.until(path, skipping: 60) { $0["status"] == "failed" }["error"]?.stringValue?.hasPrefix(
                    "gave up") == true)
        }
    }

    @Test("a refresh token is spent once, and the next one is stored")
    func refresh() async throws {
        try await AutomationRig.run { request, earlier in
            guard request.target.contains("oauth") else { return Self.posted }
            let round = earlier.count { $0.target.contains("oauth") }
            guard request.text.contains("refresh-\(round)") else {
                return .json(200, #"{"ok":false,"error":"invalid_refresh_token"}"#)
            }
            return .json(
                200,
                #"{"ok":true,"access_token":"access-\#(round)","refresh_token":"refresh-\#(round + 1)","expires_in":3600}"#
            )
        } _: { rig in
            let credentials: JSONValue = [
                "refresh_token": "refresh-0", "client_id": "client", "client_secret": "client-secret",
            ]
            try await rig.connect("slack", config: ["channel": "C1"], credentials: credentials)
            for _ in 0..<2 {
                try await withThrowingTaskGroup(of: JSONValue.self) { group in
                    for _ in 0..<6 { group.addTask { try await rig.call("POST", "/integrations/slack/test") } }
                    for try await result in group { #expect(result["ok"] == true, "\(result.text)") }
                }
                rig.node.clock.skip(seconds: 3_600)
            }
            #expect(
                rig.requests.count { $0.target.contains("oauth") } == 2
                    && rig.requests.last?["authorization"] == "Bearer access-1")
        }
    }

    @Test("after a restore nothing is sent until an operator resumes, and then pending deliveries are looked up first")
    func restore() async throws {
        try await AutomationRig.run { request, _ in
            request.method == "GET" ? .json(200, #"{"ok":true,"messages":[]}"#) : Self.posted
        } _: { rig in
            try await rig.connectSlack()
            try await rig.call("PATCH", "/integrations/slack", ["enabled": false])
            let path = try await rig.trigger("slack", "custom_message", ["text": "a"])
            rig.node.cluster.apply(.generationRaised(.with { $0.generation = 2 }))
            try await rig.call("PATCH", "/integrations/slack", ["enabled": true])
            try await Task.sleep(for: .milliseconds(300))
            #expect(try await rig.call("GET", "/automation")["pause_reason"] == "restore" && rig.requests.isEmpty)
            try await rig.call("POST", "/automation/resume")
            try await rig.until(path) { $0["status"] == "delivered" }
            #expect(rig.requests.map(\.method) == ["GET", "POST"])
        }
    }

    @Test("a callback is retried under one ID until it is accepted")
    func callback() async throws {
        try await AutomationRig.run { _, earlier in
            .json(earlier.count < 2 ? 404 : 200, "{}")
        } _: { rig in
            let task: JSONValue = [
                "title": "t", "task_type": "code_analysis", "target": ".", "auto_execute": false,
                "callback_url": .string(rig.platform.url("/done?key=hidden")),
            ]
            let id = try #require(try await rig.call("POST", "/tasks", task)["task_id"]?.stringValue)
            try await rig.call("POST", "/tasks/\(id)/cancel", [:])
            let list = try await rig.until("/tasks/\(id)/callbacks", skipping: 1) {
                $0["deliveries"]?[0]?["status"] == "delivered"
            }
            #expect(
                !list.text.contains("hidden")
                    && rig.requests.map(\.target) == Array(repeating: "/done?key=hidden", count: 3))
            #expect(
                Set(rig.requests.map { $0["webhook-id"] }).count == 1
                    && rig.requests[0]["webhook-signature"]?.hasPrefix("v1a,") == true)
            #expect(JSONValue.read(rig.requests[0].body)?["type"] == "task.cancelled")
        }
    }

    @Test("before version 9, all of it is refused clearly")
    func version() async throws {
        try await TestNode.run { node in
            let task = #"{"title":"t","task_type":"code_analysis","target":".","run_at":"2020-01-01T00:00:00Z"}"#
            for (path, body) in [
                ("/integrations", #"{"name":"a","platform":"slack"}"#), ("/rules", "{}"), ("/tasks", task),
            ] {
                let reply = try await node.post("/api/v1" + path, body)
                #expect(reply.status == 409 && reply.text.contains("state machine version 9"))
            }
        }
    }
}
