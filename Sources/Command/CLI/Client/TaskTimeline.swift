import JSON

/// What happened to a task, in the order in which it happened: where each step ran, what its tools did, whom it asked.
struct TaskTimeline {
    private struct Entry {
        var time: String
        var what: String
        var details: [String] = []
    }

    let task: JSONValue
    let executions: [JSONValue]
    /// They know what people have decided, and how earlier runs have ended.
    let events: [JSONValue]

    var text: String {
        let ends = events.filter { Self.ends.contains($0["event"]?.stringValue ?? "") }
        // The last end is the task's own.
        let earlier = ends.dropLast(task["completed_at"]?.stringValue == nil ? 0 : 1)
        // What somebody allows begins in the same log entry.
        let (given, others) = (events.filter(Self.isApproval), events.filter { !Self.isApproval($0) })
        var entries: [Entry] =
            given.compactMap(Self.decision) + executions.flatMap(Self.entries) + others.compactMap(Self.decision)
            + earlier.map(Self.end)
        // RFC 3339 in UTC: the order of the texts is that of the times.
        entries = entries.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }.map(
            \.element)
        entries.insert(creation, at: 0)
        if let end { entries.append(end) }
        let width = entries.map(\.time.count).max() ?? 0
        let lines = entries.flatMap { entry in
            ["\(entry.time.padded(to: width))  \(entry.what)"]
                + entry.details.map { "\("".padded(to: width))    \($0)" }
        }
        return "\(word("task_id"))  \(word("title"))\n\n" + lines.joined(separator: "\n")
    }

    private func word(_ name: String) -> String { TaskPrinting.plain(task[name]) }

    private var creation: Entry {
        let (metadata, plain) = (task["execution_metadata"], TaskPrinting.plain)
        var details = (metadata?["selection"]?.arrayValue ?? []).map(plain)
        if metadata?["selection_policy"] == "learned" {
            details.append(
                "propensity \(plain(metadata?["selection_propensity"])), model version \(plain(metadata?["model_version"]))"
            )
        }
        return Entry(time: word("created_at"), what: "created by \(word("created_by"))", details: details)
    }

    private var end: Entry? {
        guard let time = task["completed_at"]?.stringValue else { return nil }
        let failure = TaskPrinting.words(ofFailure: task["error_details"])
        return Entry(
            time: time, what: word("status") + Self.duration(task), details: failure.isEmpty ? [] : [failure])
    }

    /// Nothing where none was measured: what its node has lost has only its times.
    private static func duration(_ measured: JSONValue) -> String {
        let seconds = measured["duration_seconds"]?.numberValue ?? 0
        return seconds > 0 ? " after \(TaskPrinting.plain(measured["duration_seconds"])) s" : ""
    }

    private static let ends: Set<String> = ["task_completed", "task_failed", "task_cancelled"]

    private static func end(_ event: JSONValue) -> Entry {
        let failure = TaskPrinting.words(ofFailure: event["data"]?["error_details"])
        let status = TaskPrinting.plain(event["event"]).dropFirst("task_".count)
        return Entry(
            time: TaskPrinting.plain(event["occurred_at"]), what: "\(status)\(duration(event["data"] ?? .null))",
            details: failure.isEmpty ? [] : [failure])
    }

    private static func isApproval(_ event: JSONValue) -> Bool { event["event"]?.stringValue == "approval_given" }

    /// Nil for what no person has to do with.
    private static func decision(_ event: JSONValue) -> Entry? {
        let data = event["data"]
        func word(_ name: String, of value: JSONValue?) -> String { TaskPrinting.plain(value?[name]) }
        func entry(_ what: String, _ detail: String) -> Entry {
            Entry(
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

    private static func entries(_ run: JSONValue) -> [Entry] {
        func word(_ name: String) -> String { TaskPrinting.plain(run[name]) }
        let name = "\(word("step")), attempt \(word("attempt"))"
        var begin = Entry(time: word("started_at"), what: "\(name): \(word("agent"))")
        if !word("node").isEmpty { begin.what += " on \(word("node")), assigned by log entry \(word("epoch"))" }
        guard let time = run["completed_at"]?.stringValue else { return [begin] }
        var end = Entry(time: time, what: "\(name): \(word("status"))\(duration(run))")
        end.details =
            (run["tools"]?.arrayValue ?? []).map(tool) + (run["provider_attempts"]?.arrayValue ?? []).map(call)
        let failure = TaskPrinting.words(ofFailure: run["error_details"])
        if !failure.isEmpty { end.details.append(failure) }
        if failure.isEmpty, run["status"] == "interrupted", let why = run["summary"]?.stringValue { end.details.append(why) }
        return [begin, end]
    }

    private static func tool(_ run: JSONValue) -> String {
        let error = TaskPrinting.plain(run["error"])
        let end = error.isEmpty ? "" : ", failed: \(error)"
        let seconds = run["duration_seconds"]?.numberValue ?? 0
        let time = seconds < 0.001 ? "under 1 ms" : "\(TaskPrinting.plain(run["duration_seconds"])) s"
        return "tool \(TaskPrinting.plain(run["name"])): \(time)\(end)"
    }

    private static func call(_ attempt: JSONValue) -> String {
        var text =
            "called \(TaskPrinting.plain(attempt["provider"])): \(TaskPrinting.plain(attempt["outcome"])), "
            + "\(TaskPrinting.plain(attempt["elapsed_ms"])) ms"
        if let tokens = attempt["tokens"], tokens != .null {
            text += ", \(TaskPrinting.plain(tokens["input"])) + \(TaskPrinting.plain(tokens["output"])) tokens"
        }
        if let cost = attempt["cost_usd"], cost != .null { text += ", $\(TaskPrinting.plain(cost))" }
        let error = TaskPrinting.plain(attempt["error"])
        return error.isEmpty ? text : "\(text): \(error)"
    }
}

extension String {
    fileprivate func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }
}
