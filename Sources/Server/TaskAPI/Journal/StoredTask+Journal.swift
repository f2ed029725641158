import APISupport
import AgentRuntime
import ClusterState
import JSON
import Storage
import Telemetry

// The executions of the steps that nodes run already have their attempts and the runs of their fixed tools. So a small task
// writes no journal of its own.
extension StoredTask {
    private static let argumentsBytes = 4 << 10

    func journalEntries(policy: JournalPolicy) -> [JournalEntry] {
        executions.filter { $0.epoch != nil && $0.status != .skipped }.flatMap { execution -> [JournalEntry] in
            guard let start = execution.startedAt else { return [] }
            return [execution.attemptEntry(from: start)] + toolEntries(of: execution, from: start, policy: policy)
        }
    }

    private func toolEntries(of execution: StoredExecution, from start: WallTime, policy: JournalPolicy)
        -> [JournalEntry]
    {
        guard let result = execution.result, let tools = RawJSON.member("tools", of: result),
            let runs = try? AgentJSON.decode([ToolRun].self, from: tools)
        else { return [] }
        // The runs that a model has requested come last and have entries of their own. They repeat a tool, or name a server.
        var seen: Set<String> = []
        let fixed = runs.prefix { !$0.name.rawValue.contains("/") && seen.insert($0.name.rawValue).inserted }
        var time = start
        return fixed.enumerated().map { place, run in
            let position = JournalEntry.Position(time, id: "tool.\(execution.step).\(execution.attempt).\(100 + place)")
            time.microsecondsSince1970 += Int64(min(max(0, run.durationSeconds), 86_400) * 1_000_000)
            let summary = JournalEntry.Summary(
                attempt: execution.attempt, name: run.name.rawValue, status: run.ok ? "completed" : "failed")
            var entry = JournalEntry(.toolCall, at: position, until: time, step: execution.step, summary)
            entry.setContent { json in
                json.field("arguments", object: { writeArguments(to: &$0, policy: policy) })
                json.field("error", run.error)
            }
            return entry
        }
    }

    private func writeArguments(to json: inout JSONWriter, policy: JournalPolicy) {
        json.field("target", target)
        guard let parameters, parameters.count <= Self.argumentsBytes else { return }
        json.field("parameters", raw: policy.redacted(json: JSONWriter.document { $0.parameters(parameters) }))
    }
}

extension StoredExecution {
    fileprivate func attemptEntry(from start: WallTime) -> JournalEntry {
        let outcome =
            switch status {
            case .running, .completed, .failed, .skipped: status.name
            // A step that stops for its own approval request reports a summary, but no failure.
            case .interrupted: failure != nil ? "failed" : summary != nil ? "waiting" : "interrupted"
            }
        let position = JournalEntry.Position(start, id: "attempt.\(step).\(attempt)")
        let common = JournalEntry.Summary(attempt: attempt, name: agent, status: outcome)
        return JournalEntry(.attempt, at: position, until: completedAt, step: step, common) { json in
            json.field("worker", raw: nil)
            json.field("node", node)
            json.field("error", failure?.message)
        }
    }
}
