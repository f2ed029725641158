import JSON

/// What happened to a task, in order: its journal, between its creation and its end.
///
/// Executions and events supply what the journal lacks: the attempts on nodes with their log entries, the ends of
/// earlier runs, and the calls and decisions of a task that ran before state machine version 12.
struct TaskTimeline {
    let task: JSONValue
    let executions: [JSONValue]
    let events: [JSONValue]
    var journal = TaskJournal()
    var showsAll = false

    var text: String {
        let ends = events.filter { Self.ends.contains($0["event"]?.stringValue ?? "") }
        // The last end is the task's own.
        let earlierEnds = ends.dropLast(task["completed_at"]?.stringValue == nil ? 0 : 1)
        let stepsWithApprovals = steps { $0["kind"]?.stringValue == "approval" }
        let decisions = events.filter { !stepsWithApprovals.contains(TaskPrinting.plain($0["data"]?["step"])) }

        // Rows with the same time keep this order. An approval precedes the step that it starts.
        var rows = decisions.filter { Self.isApproval($0) }.compactMap { Self.decision($0) }
        rows += journalRows(of: journal.entries.filter { Self.isWholeStepApproval($0) })
        rows += stepRows
        rows += decisions.filter { !Self.isApproval($0) }.compactMap { Self.decision($0) }
        rows += earlierEnds.map { Self.end($0) }
        rows = [creation] + TimelineRow.sorted(rows)
        if let end { rows.append(end) }
        let width = rows.map(\.time.count).max() ?? 0
        let lines = rows.map { $0.text(timeWidth: width) }
        return "\(word("task_id"))  \(word("title"))\n\n" + lines.joined(separator: "\n")
    }

    /// The steps that have such an entry in the journal.
    private func steps(with isWanted: (JSONValue) -> Bool) -> Set<String> {
        Set(journal.entries.filter(isWanted).map { TaskPrinting.plain($0["step"]) })
    }

    private func journalRows(of entries: [JSONValue]) -> [TimelineRow] {
        var part = journal
        part.entries = entries
        return JournalRows(journal: part, showsAll: showsAll).rows
    }

    private static func isWholeStepApproval(_ entry: JSONValue) -> Bool {
        entry["kind"]?.stringValue == "approval" && entry["name"]?.stringValue == nil
    }

    /// The attempts of all steps, with what happened in them.
    private var stepRows: [TimelineRow] {
        let workerSteps = steps { $0["worker"]?.stringValue != nil }
        let stepsWithTools = steps { $0["kind"]?.stringValue == "tool_call" }
        let stepsWithCalls = steps { $0["kind"]?.stringValue == "model_call" }
        var remaining = journal.entries.filter { !Self.isWholeStepApproval($0) }
        var rows: [TimelineRow] = []
        for run in executions {
            let step = TaskPrinting.plain(run["step"])
            // One execution of a worker's step spans all its claims, so only the journal counts its attempts.
            if workerSteps.contains(step) { continue }
            var calls: [String] = []
            if !stepsWithTools.contains(step) { calls += (run["tools"]?.arrayValue ?? []).map { Self.tool($0) } }
            if !stepsWithCalls.contains(step) {
                calls += (run["provider_attempts"]?.arrayValue ?? []).map { JournalRows.providerAttempt($0) }
            }
            let inside = remaining.filter { $0["step"]?.stringValue == step && $0["kind"]?.stringValue != "attempt" }
            remaining.removeAll { $0["step"]?.stringValue == step }
            var attempt = Self.rows(of: run, calls: calls)
            attempt.insert(contentsOf: journalRows(of: inside), at: 1)
            rows += attempt
        }
        return rows + journalRows(of: remaining)
    }

    private func word(_ name: String) -> String { TaskPrinting.plain(task[name]) }

    private var creation: TimelineRow {
        let (metadata, plain) = (task["execution_metadata"], TaskPrinting.plain)
        var details = (metadata?["selection"]?.arrayValue ?? []).map(plain)
        if metadata?["selection_policy"] == "learned" {
            details.append(
                "propensity \(plain(metadata?["selection_propensity"])), model version \(plain(metadata?["model_version"]))"
            )
        }
        return TimelineRow(time: word("created_at"), what: "created by \(word("created_by"))", details: details)
    }

    private var end: TimelineRow? {
        guard let time = task["completed_at"]?.stringValue else { return nil }
        let failure = TaskPrinting.words(ofFailure: task["error_details"])
        return TimelineRow(
            time: time, what: word("status") + Self.duration(task), details: failure.isEmpty ? [] : [failure])
    }

    /// Nothing where none was measured: what its node has lost has only its times.
    private static func duration(_ measured: JSONValue) -> String {
        let seconds = measured["duration_seconds"]?.numberValue ?? 0
        return seconds > 0 ? " after \(TaskPrinting.plain(measured["duration_seconds"])) s" : ""
    }

    private static let ends: Set<String> = ["task_completed", "task_failed", "task_cancelled"]

    private static func end(_ event: JSONValue) -> TimelineRow {
        let failure = TaskPrinting.words(ofFailure: event["data"]?["error_details"])
        let status = TaskPrinting.plain(event["event"]).dropFirst("task_".count)
        return TimelineRow(
            time: TaskPrinting.plain(event["occurred_at"]), what: "\(status)\(duration(event["data"] ?? .null))",
            details: failure.isEmpty ? [] : [failure])
    }

    private static func isApproval(_ event: JSONValue) -> Bool { event["event"]?.stringValue == "approval_given" }

    /// Nil for what no person has to do with.
    private static func decision(_ event: JSONValue) -> TimelineRow? {
        let data = event["data"]
        func word(_ name: String, of value: JSONValue?) -> String { TaskPrinting.plain(value?[name]) }
        func entry(_ what: String, _ detail: String) -> TimelineRow {
            TimelineRow(
                time: TaskPrinting.plain(event["occurred_at"]), what: "\(word("step", of: data)): \(what)",
                details: detail.isEmpty ? [] : [detail])
        }
        switch event["event"]?.stringValue {
        case "approval_required": return entry("awaiting approval", word("subject", of: data))
        case "approval_given":
            return entry("approved by \(word("decided_by", of: data))", word("reason", of: data))
        case "agent_failed":
            let failure = data?["error_details"]
            guard failure?["reason"]?.stringValue == "rejected" else { return nil }
            return entry("rejected by \(word("subject", of: failure))", word("message", of: failure))
        default: return nil
        }
    }

    private static func rows(of run: JSONValue, calls: [String]) -> [TimelineRow] {
        func word(_ name: String) -> String { TaskPrinting.plain(run[name]) }
        let name = "\(word("step")), attempt \(word("attempt"))"
        var begin = TimelineRow(time: word("started_at"), what: "\(name): \(word("agent"))")
        if !word("node").isEmpty { begin.what += " on \(word("node")), assigned by log entry \(word("epoch"))" }
        guard let time = run["completed_at"]?.stringValue else { return [begin] }
        var end = TimelineRow(time: time, what: "\(name): \(word("status"))\(duration(run))")
        end.details = calls
        let failure = TaskPrinting.words(ofFailure: run["error_details"])
        if !failure.isEmpty { end.details.append(failure) }
        if failure.isEmpty, run["status"] == "interrupted", let why = run["summary"]?.stringValue {
            end.details.append(why)
        }
        return [begin, end]
    }

    private static func tool(_ run: JSONValue) -> String {
        let error = TaskPrinting.plain(run["error"])
        let end = error.isEmpty ? "" : ", failed: \(error)"
        let seconds = run["duration_seconds"]?.numberValue ?? 0
        let time = seconds < 0.001 ? "under 1 ms" : "\(TaskPrinting.plain(run["duration_seconds"])) s"
        return "tool \(TaskPrinting.plain(run["name"])): \(time)\(end)"
    }
}
