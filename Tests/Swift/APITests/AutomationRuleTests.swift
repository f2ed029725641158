import Access
import ClusterState
import Foundation
import JSON
import LoopbackClient
import LoopbackServer
import SwiftProtobuf
import Synchronization
import Testing

@Suite("Webhooks, rules and schedules")
struct AutomationRuleTests {
    private static let task: JSONValue = [
        "title": "t", "task_type": "code_analysis", "target": ".", "auto_execute": false,
    ]
    private static let hookSecret = "the-webhook-secret"

    private func connect(_ rig: AutomationRig) async throws {
        try await rig.connect("n8n", credentials: ["webhook_secret": .string(Self.hookSecret)])
    }

    @discardableResult
    private func hook(
        _ rig: AutomationRig, id: String, _ body: JSONValue = [:], secret: String = hookSecret, expect: Int = 200
    ) async throws -> JSONValue {
        try await rig.call(
            "POST", "/integrations/webhooks/n8n?integration=n8n", body, expect: expect, headers: ["webhook-id": id],
            key: secret)
    }

    private func rule(_ name: String, on source: String, _ event: String, _ more: JSONValue) -> JSONValue {
        JSONValue(
            members: ["name": .string(name), "source": .string(source), "events": [.string(event)]].merging(
                more.objectValue ?? [:]
            ) { $1 })
    }

    @Test("a webhook fires its rule once, whatever is redelivered or forged, and also if a commit's outcome is lost")
    func once() async throws {
        try await AutomationRig.run { rig in
            try await connect(rig)
            let task: JSONValue = [
                "title": "Look at {{event.payload.name}}", "task_type": "code_analysis", "target": ".",
            ]
            try await rig.call(
                "POST", "/rules", rule("r", on: "n8n", "*", ["task": task, "filter": ["event.payload.go": true]]))
            try await rig.call("POST", "/automation/pause")
            let index = rig.node.cluster.state.index
            try await hook(rig, id: "1", ["name": "forged", "go": true], secret: "wrong", expect: 401)
            #expect(rig.node.cluster.state.index == index)
            for (id, go, new) in [("1", true, 1), ("1", true, 0), ("2", false, 1), ("3", true, 1)] {
                #expect(
                    try await hook(rig, id: id, ["name": .string(id), "go": .bool(go)])["new_events"]
                        == .integer(Int64(new)))
            }
            #expect(rig.tasks.isEmpty)
            rig.node.cluster.behaviour.withLock { $0.lostAnswers = 2 }
            try await rig.call("POST", "/automation/resume", expect: 503)
            try await rig.settle()
            #expect(rig.tasks.map(\.spec.title) == ["Look at 1", "Look at 3"])
            #expect(
                try await rig.call("GET", "/integrations/n8n/events")["events"]?[0]?["firings"]?[0]?["task_id"]
                    == .string(rig.tasks[1].key.id))
            try await rig.call("DELETE", "/integrations/n8n", expect: 409)
        }
    }

    @Test("a large webhook stays out of the log, and an oversized one is refused before it is read")
    func sizes() async throws {
        try await AutomationRig.run { rig in
            try await connect(rig)
            try await hook(rig, id: "1", ["text": .string(String(repeating: "x", count: 3 << 20))])
            #expect(rig.node.cluster.state.documentBytes.used < 64 << 10)
            let connection = try await RawConnection.open(port: rig.node.port)
            defer { connection.close() }
            try await connection.send(
                "POST /api/v1/integrations/webhooks/n8n HTTP/1.1\r\nHost: localhost\r\nContent-Length: 30000000\r\n\r\n"
            )
            #expect(await connection.response()?.status == 413)
        }
    }

    @Test("a rule is checked when it is saved")
    func checks() async throws {
        try await AutomationRig.run { rig in
            try await rig.connectSlack()
            func post(_ parameters: JSONValue) -> JSONValue {
                ["action": ["integration": "slack", "action": "custom_message", "parameters": parameters]]
            }
            let refused: [(JSONValue, String)] = [
                (rule("r", on: "nothing", "*", ["task": Self.task]), "source"),
                (rule("r", on: "tasks", "task.done", ["task": Self.task]), "events"),
                (rule("r", on: "tasks", "task.failed", [:]), "task"),
                (rule("r", on: "tasks", "task.failed", post(["text": "{{task.titel}}"])), "action.parameters.text"),
                (rule("r", on: "tasks", "task.failed", post(["text": "{{finding.title}}"])), "action.parameters.text"),
                (rule("r", on: "tasks", "task.failed", post(["txt": "a"])), "action.parameters.txt"),
                (
                    rule("r", on: "tasks", "task.failed", ["task": ["title": "t", "task_type": "{{task.type}}"]]),
                    "task.task_type"
                ),
                (
                    rule("r", on: "tasks", "task.failed", ["task": ["title": "t", "task_type": "nope"]]),
                    "task.task_type"
                ),
                (
                    rule(
                        "r", on: "tasks", "task.failed",
                        ["task": ["title": "t", "task_type": "code_analysis", "target": "{{task.title}}"]]),
                    "task.target"
                ),
            ]
            for (body, field) in refused {
                #expect(
                    try await rig.call("POST", "/rules", body, expect: 422)["errors"]?[0]?["field"] == .string(field),
                    "\(body.text)")
            }
            try await rig.call(
                "POST", "/rules", rule("r", on: "tasks", "task.finding", post(["text": "{{finding.path}}"])))
            let dryRun = try await rig.call("POST", "/rules/r/dry-run")
            #expect(dryRun["matches"] == true && dryRun["firings"]?[0]?["error"] == .null && rig.requests.isEmpty)
        }
    }

    @Test("rules and schedules run with their owner's current permissions")
    func owner() async throws {
        try await AutomationRig.run { rig in
            try await connect(rig)
            let key = try await rig.node.newcomer("mia", .manager)
            try await rig.call("POST", "/rules", rule("r", on: "n8n", "*", ["task": Self.task]), key: key)
            try await rig.call("POST", "/schedules", ["name": "s", "every_seconds": 600, "task": Self.task], key: key)
            try await rig.call("DELETE", "/schedules/s", expect: 403, key: try await rig.node.newcomer("ann", .user))
            try await hook(rig, id: "1")
            try await rig.settle()
            try await rig.call("PATCH", "/users/mia", ["roles": ["viewer"]])
            try await hook(rig, id: "2")
            try await rig.settle()
            rig.node.clock.skip(seconds: 600)
            let schedule = try await rig.until("/schedules/s") { $0["counts"]?["failed"] == 1 }
            let lacks: JSONValue = "the user mia lost the permissions of the role user"
            #expect(
                try await rig.call("GET", "/rules/r")["last_firing"]?["error"] == lacks
                    && schedule["recent_runs"]?[0]?["error"] == lacks)
            #expect(rig.tasks.map(\.spec.createdBy) == ["mia"])
        }
    }

    @Test("rules that trigger themselves or each other stop", arguments: [(1, 2), (2, 11)])
    func loops(rules: Int, tasks: Int) async throws {
        try await AutomationRig.run { rig in
            for number in 0..<rules {
                try await rig.call(
                    "POST", "/rules", rule("r\(number)", on: "tasks", "task.cancelled", ["task": Self.task]))
            }
            try await rig.call("POST", "/tasks", Self.task)
            while let open = rig.tasks.first(where: { !$0.status.isTerminal }), rig.tasks.count < 50 {
                try await rig.call("POST", "/tasks/\(open.key.id)/cancel", [:])
                try await rig.settle()
            }
            #expect(rig.tasks.count == tasks)
        }
    }

    @Test("a dedupe key fires once, and events beyond a rule's rate wait")
    func throttle() async throws {
        try await AutomationRig.run { rig in
            try await connect(rig)
            let more: JSONValue = ["task": Self.task, "dedupe_key": "{{event.payload.key}}", "max_per_minute": 1]
            try await rig.call("POST", "/rules", rule("r", on: "n8n", "*", more))
            for (id, key) in [("1", "a"), ("2", "a"), ("3", "b")] { try await hook(rig, id: id, ["key": .string(key)]) }
            try await Task.sleep(for: .milliseconds(300))
            #expect(try await rig.call("GET", "/automation")["pending_events"] != 0)
            try await rig.until("/automation", skipping: 10) { $0["pending_events"] == 0 }
            #expect(rig.tasks.count == 2)
        }
    }

    @Test(
        "after an outage, the catch-up policy decides which instants fire",
        arguments: [("all", 86_400, 5), ("all", 2_000, 2), ("latest", 86_400, 1), ("none", 86_400, 0)])
    func catchUp(policy: String, window: Int64, fired: Int64) async throws {
        try await AutomationRig.run { rig in
            let task: JSONValue = ["title": "{{schedule.time}}", "task_type": "code_analysis", "target": "."]
            let schedule: JSONValue = [
                "name": "s", "every_seconds": 1_000, "task": task, "overlap": "allow", "catch_up": .string(policy),
                "catch_up_window_seconds": .integer(window),
            ]
            let times = try #require(try await rig.call("POST", "/schedules", schedule)["next_times"]?.arrayValue)
            rig.node.clock.skip(seconds: 5_500)
            try await rig.until("/schedules/s") {
                $0["counts"]?["fired"] == .integer(fired) && $0["counts"]?["missed"] == .integer(5 - fired)
            }
            #expect(rig.tasks.map { JSONValue.string($0.spec.title) } == times.suffix(Int(fired)))
        }
    }

    @Test(
        "the overlap policy decides what happens while the previous task is unfinished",
        arguments: ["skip", "buffer_one", "cancel_other"])
    func overlap(policy: String) async throws {
        try await AutomationRig.run { rig in
            try await rig.call(
                "POST", "/schedules",
                ["name": "s", "every_seconds": 1_000, "task": Self.task, "overlap": .string(policy)])
            try await rig.call("POST", "/schedules/s/run")
            rig.node.clock.skip(seconds: 1_000)
            if policy == "skip" {
                try await rig.until("/schedules/s") { $0["counts"]?["skipped"] == 1 }
                return #expect(rig.tasks.count == 1)
            }
            if policy == "buffer_one" {
                rig.node.clock.skip(seconds: 1_000)
                try await rig.until("/schedules/s") { $0["counts"]?["skipped"] == 1 || $0["counts"]?["missed"] == 1 }
                #expect(rig.tasks.count == 1)
                try await rig.call("POST", "/tasks/\(rig.tasks[0].key.id)/cancel", [:])
            }
            try await rig.until("/schedules/s") { $0["counts"]?["fired"] == 1 }
            #expect(rig.tasks.map(\.status) == [.cancelled, .pending])
        }
    }

    @Test("a paused schedule does not catch up, and a task with run_at waits for its time")
    func pauseAndRunAt() async throws {
        try await AutomationRig.run { rig in
            try await rig.call(
                "POST", "/schedules", ["name": "s", "cron": "0 0 30 2 *", "task": Self.task], expect: 422)
            try await rig.call(
                "POST", "/schedules", ["name": "s", "every_seconds": 1_000, "task": Self.task, "catch_up": "all"])
            try await rig.call("PATCH", "/schedules/s", ["enabled": false])
            let time = JSONValue.string(Date(timeIntervalSinceNow: 3_000).formatted(.iso8601))
            let task = try await rig.call(
                "POST", "/tasks", ["title": "t", "task_type": "code_analysis", "target": ".", "run_at": time])
            try await Task.sleep(for: .milliseconds(200))
            #expect(rig.tasks.map(\.record.held) == [true])
            rig.node.clock.skip(seconds: 3_500)
            try await rig.call("PATCH", "/schedules/s", ["enabled": true])
            try await rig.until("/tasks/\(task["task_id"]?.stringValue ?? "")") { $0["status"] != "pending" }
            #expect(rig.tasks.count == 1)
        }
    }
}
