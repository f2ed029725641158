import JSON
import Testing

@testable import CLI

@Suite("The journal on the command line")
struct JournalRowsTests {
    private func entry(_ kind: String, _ start: String, _ end: String?, _ fields: [String: JSONValue]) -> JSONValue {
        var members = fields
        members["id"] = .string("\(kind) \(start)")
        members["kind"] = .string(kind)
        members["step"] = "pay"
        members["started_at"] = .string(start)
        if let end { members["ended_at"] = .string(end) }
        return JSONValue(members: members)
    }

    private func lines(_ entries: [JSONValue], executions: [JSONValue] = [], showsAll: Bool = false) -> [String] {
        var journal = TaskJournal()
        journal.entries = entries
        journal.messages = ["m1": ["role": "system", "text": "Be brief."], "m2": ["role": "user", "text": "Refund?"]]
        let task: JSONValue = ["task_id": "t1", "created_at": "0"]
        let timeline = TaskTimeline(
            task: task, executions: executions, events: [], journal: journal, showsAll: showsAll)
        return timeline.text.split(separator: "\n").dropFirst(2).map { String($0) }
    }

    @Test("a worker's attempts come from the journal, and one that paused for an approval has not failed")
    func workerAttempts() {
        let execution: JSONValue = ["step": "pay", "attempt": 1, "agent": "billing", "started_at": "1"]
        let entries = [
            entry("attempt", "1", "2", ["attempt": 1, "name": "billing", "worker": "w1", "status": "waiting"]),
            entry("checkpoint", "2", "2", ["name": "find", "status": "completed", "value": ["plan": "gold"]]),
            entry("approval", "2", "3", ["name": "refund", "status": "approved", "decided_by": "bob"]),
            entry(
                "attempt", "3", "4",
                [
                    "attempt": 2, "name": "billing", "worker": "w2", "status": "failed", "error": "KeyError: 'USD'",
                    "traceback": "Traceback:\n  agent.py, line 7",
                ]),
        ]
        let expected = [
            "1  pay, attempt 1: billing on worker w1",
            "2  pay: checkpoint find completed",
            #"     value: {"plan":"gold"}"#,
            "2  pay, attempt 1: suspended",
            "2  pay: awaiting approval (refund)",
            "3  pay: approved by bob (refund)",
            "3  pay, attempt 2: billing on worker w2",
            "4  pay, attempt 2: failed",
            "     KeyError: 'USD'",
            "     Traceback:",
            "       agent.py, line 7",
        ]
        #expect(lines(entries, executions: [execution]) == expected)
    }

    @Test("a model call has its provider, tokens and cost, and only the last message unless all are requested")
    func modelCall() {
        let call = entry(
            "model_call", "1", "2",
            [
                "name": "small", "provider": "groq", "status": "completed", "tokens": ["input": 10, "output": 5],
                "cost_usd": 0.25, "prompt": ["m1", "m2"], "response": ["role": "assistant", "text": "Yes."],
            ])
        let expected = [
            "1  pay: model call small at groq completed, 10 + 5 tokens, $0.25", "     user: Refund?",
            "     assistant: Yes.",
        ]
        #expect(lines([call]) == expected)
        #expect(lines([call], showsAll: true).contains("     system: Be brief."))
    }

    @Test("a user's text cannot start a row of its own, and long values are shortened")
    func untrustedText() {
        let log = entry("log", "1", "1", ["name": "app\nx", "level": "INFO", "message": "one\n9  pay: approved"])
        #expect(lines([log]) == ["1  pay: log INFO app x: one", "     9  pay: approved"])
        let long = String(repeating: "x", count: 2 * JournalRows.previewCharacters)
        let checkpoint = entry("checkpoint", "1", "1", ["name": "c", "status": "completed", "value": .string(long)])
        #expect(lines([checkpoint]).last?.last == "…")
        #expect(lines([checkpoint], showsAll: true).last == "     value: \"\(long)\"")
    }
}
