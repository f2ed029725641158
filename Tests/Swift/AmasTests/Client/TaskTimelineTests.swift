import JSON
import Testing

@testable import CLI

@Suite("What happened to a task")
struct TaskTimelineTests {
    private func lines(_ task: JSONValue, _ runs: [JSONValue] = [], _ events: [JSONValue] = []) -> [String] {
        TaskTimeline(task: task, executions: runs, events: events).text.split(separator: "\n").map {
            String($0.drop { $0 == " " })
        }
    }

    @Test("names who cancelled and why, and the task that another has failed with")
    func ends() {
        func end(_ status: String, _ failure: JSONValue) -> [String] {
            lines([
                "task_id": "t1", "title": "t", "created_at": "1", "created_by": "ann", "completed_at": "9",
                "duration_seconds": 0, "status": .string(status), "error_details": failure,
            ])
        }
        #expect(
            end("cancelled", ["reason": "cancelled", "subject": "bob", "message": "the wrong folder"]).suffix(2)
                == ["9  cancelled", "cancelled by bob: the wrong folder"])
        #expect(
            end("failed", ["reason": "dependency_failed", "subject": "task_7", "message": .null]).suffix(2)
                == ["9  failed", "dependency_failed (task_7)"])
    }

    @Test("tells what people have decided about steps, in its time and with their reasons")
    func decisions() {
        func event(_ name: String, _ time: String, _ data: JSONValue) -> JSONValue {
            ["event": .string(name), "occurred_at": .string(time), "data": data]
        }
        let run: JSONValue = ["step": "publish", "attempt": 1, "agent": "integration_agent", "started_at": "6"]
        let lines = lines(
            ["task_id": "t1", "title": "t", "created_at": "1", "created_by": "ann"], [run],
            [
                event("task_created", "1", ["title": "t"]),
                event("approval_required", "3", ["step": "publish", "subject": "open an issue"]),
                event("approval_given", "5", ["step": "publish", "decided_by": "bob", "reason": "looks right"]),
                event(
                    "agent_failed", "7",
                    ["step": "tell", "error_details": ["reason": "rejected", "subject": "eve", "message": "no"]]),
            ])
        #expect(
            lines == [
                "t1  t", "1  created by ann", "3  publish: awaiting approval", "open an issue",
                "5  publish: approved by bob", "looks right", "6  publish, attempt 1: integration_agent",
                "7  tell: rejected by eve", "no",
            ])
    }

    @Test("a step begins behind the word that lets it, and tools' times are numbers that people read")
    func order() {
        let run: JSONValue = [
            "step": "publish", "attempt": 1, "agent": "a", "started_at": "5", "completed_at": "6",
            "status": "completed",
            "duration_seconds": 0.02,
            "tools": [["name": "tls", "duration_seconds": 0.000003], ["name": "ports", "duration_seconds": 0.019]],
        ]
        let approval: JSONValue = [
            "event": "approval_given", "occurred_at": "5", "data": ["step": "publish", "decided_by": "bob"],
        ]
        #expect(
            lines(["task_id": "t1", "created_at": "1"], [run], [approval]).suffix(5) == [
                "5  publish: approved by bob", "5  publish, attempt 1: a",
                "6  publish, attempt 1: completed after 0.02 s",
                "tool tls: under 1 ms", "tool ports: 0.019 s",
            ])
    }

    @Test("names the node, the log entry that gave it the step, and each provider that was asked")
    func calls() {
        let run: JSONValue = [
            "step": "look", "attempt": 2, "agent": "a", "node": "node2", "epoch": 71, "started_at": "5",
            "completed_at": "6", "status": "completed", "duration_seconds": 1,
            "provider_attempts": [
                ["provider": "groq", "outcome": "timeout", "elapsed_ms": 900, "error": "slow"],
                [
                    "provider": "openai", "outcome": "completed", "elapsed_ms": 40,
                    "tokens": ["input": 10, "output": 5], "cost_usd": 0.25,
                ],
            ],
        ]
        #expect(
            lines(["task_id": "t1", "created_at": "1"], [run]).suffix(4) == [
                "5  look, attempt 2: a on node2, assigned by log entry 71", "6  look, attempt 2: completed after 1 s",
                "called groq: timeout, 900 ms: slow", "called openai: completed, 40 ms, 10 + 5 tokens, $0.25",
            ])
    }

    @Test("tells how earlier runs have ended, and the last end once")
    func runs() {
        let events: [JSONValue] = [
            ["event": "task_failed", "occurred_at": "4", "data": ["duration_seconds": 2]],
            ["event": "task_completed", "occurred_at": "9", "data": ["duration_seconds": 1]],
        ]
        let ended: JSONValue = [
            "task_id": "t1", "created_at": "1", "completed_at": "9", "status": "completed", "duration_seconds": 1,
        ]
        #expect(lines(ended, [], events).suffix(2) == ["4  failed after 2 s", "9  completed after 1 s"])
        let running: JSONValue = ["task_id": "t1", "created_at": "1", "status": "executing"]
        #expect(lines(running, [], Array(events.prefix(1))).last == "4  failed after 2 s")
    }

    @Test("a step that its node has lost has times, and no duration that nobody measured")
    func lost() {
        let run: JSONValue = [
            "step": "look", "attempt": 1, "agent": "a", "started_at": "3", "completed_at": "8", "status": "interrupted",
            "duration_seconds": 0,
        ]
        let lines = lines(["task_id": "t1", "created_at": "1"], [run])
        #expect(lines.suffix(2) == ["3  look, attempt 1: a", "8  look, attempt 1: interrupted"])
    }
}
