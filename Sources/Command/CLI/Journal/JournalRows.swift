import JSON

/// Turns the entries of a journal into the rows of a timeline.
///
/// An attempt, an approval and a wait take two rows, one for their start and one for their end. Other entries take one.
struct JournalRows {
    /// The characters of a value or a message that are shown without `showsAll`.
    static let previewCharacters = 200

    let journal: TaskJournal
    var showsAll = false

    var rows: [TimelineRow] {
        var rows: [TimelineRow] = []
        // Times have milliseconds only. An attempt's end waits here for the entries of its last millisecond.
        var attemptEnds: [String: TimelineRow] = [:]
        for value in journal.entries {
            let entry = Entry(value: value)
            if ["attempt", "approval", "resume", "move"].contains(entry["kind"]),
                let end = attemptEnds.removeValue(forKey: entry["step"])
            {
                rows.append(end)
            }
            switch entry["kind"] {
            case "attempt":
                rows.append(attemptStart(entry))
                attemptEnds[entry["step"]] = attemptEnd(entry)
            case "approval": rows += approval(entry)
            case "checkpoint": rows.append(checkpoint(entry))
            case "model_call": rows.append(modelCall(entry))
            case "tool_call": rows.append(toolCall(entry))
            case "wait": rows += wait(entry)
            case "child": rows.append(entry.row("started the child \(entry["task_id"]) (\(entry["name"]))"))
            case "message":
                let what = "message on \(entry["name"]) from \(entry["sent_by"]), \(entry["status"])"
                rows.append(entry.row(what, [labelled("value", entry.value["value"] ?? entry.value["value_preview"])]))
            case "log": rows.append(logLine(entry))
            case "resume": rows.append(resume(entry))
            case "move": rows.append(move(entry))
            case "stream": rows.append(entry.row("stream (items: \(entry["count"])); see amas task stream"))
            case "gap": rows.append(entry.row("\(entry["count"]) entries are missing: \(entry["reason"])"))
            default: rows.append(entry.row("\(entry["kind"]) \(entry["name"]) \(entry["status"])"))
            }
        }
        rows += attemptEnds.values.sorted { $0.id < $1.id }
        return TimelineRow.sorted(rows)
    }

    private func attemptStart(_ entry: Entry) -> TimelineRow {
        var place = entry["worker"].isEmpty ? entry["node"] : "worker \(entry["worker"])"
        if !entry["version"].isEmpty { place += ", version \(entry["version"])" }
        let what = "\(entry["step"]), attempt \(entry["attempt"]): \(entry["name"])"
        return TimelineRow(
            time: entry["started_at"], what: place.isEmpty ? what : "\(what) on \(place)", id: "\(entry["id"]) start")
    }

    private func attemptEnd(_ entry: Entry) -> TimelineRow? {
        guard !entry["ended_at"].isEmpty else { return nil }
        let outcome =
            switch entry["status"] {
            case "waiting": "suspended"
            case "released": "released by its worker"
            case "lost": "lost its lease"
            default: entry["status"]
            }
        return TimelineRow(
            time: entry["ended_at"], what: "\(entry["step"]), attempt \(entry["attempt"]): \(outcome)\(entry.after)",
            details: [entry.error, entry["traceback"]], id: "\(entry["id"]) end")
    }

    private func approval(_ entry: Entry) -> [TimelineRow] {
        let name = entry["name"].isEmpty ? "" : " (\(entry["name"]))"
        let request = TimelineRow(
            time: entry["started_at"], what: "\(entry["step"]): awaiting approval\(name)",
            details: [entry["subject"], labelled("details", entry.value["details"])], id: "\(entry["id"]) start")
        guard !entry["ended_at"].isEmpty else { return [request] }
        let outcome = entry["decided_by"].isEmpty ? entry["status"] : "\(entry["status"]) by \(entry["decided_by"])"
        let decision = TimelineRow(
            time: entry["ended_at"], what: "\(entry["step"]): \(outcome)\(name)", details: [entry["reason"]],
            id: "\(entry["id"]) end")
        return [request, decision]
    }

    private func wait(_ entry: Entry) -> [TimelineRow] {
        var conditions: [String] = []
        if !entry["approval"].isEmpty { conditions.append("for the approval \(entry["approval"])") }
        if !entry["topics"].isEmpty { conditions.append("for a message on \(entry["topics"])") }
        if entry["children"] != "0" { conditions.append("for children (\(entry["children"]))") }
        if !entry["until"].isEmpty { conditions.append("until \(entry["until"])") }
        let start = TimelineRow(
            time: entry["started_at"], what: "\(entry["step"]): waiting \(conditions.joined(separator: " or "))",
            id: "\(entry["step"]) \(entry["name"]) \(entry["started_at"])")
        guard !entry["ended_at"].isEmpty else { return [start] }
        let what = "\(entry["step"]): wait ended\(entry.after): \(entry["status"])"
        return [start, TimelineRow(time: entry["ended_at"], what: what, id: "\(entry["id"]) end")]
    }

    private func changedFiles(_ entry: Entry) -> String {
        guard let count = entry.value["changed_file_count"]?.integerValue, count > 0 else { return "" }
        let paths = entry.value["changed_files"]?.arrayValue?.compactMap(\.stringValue) ?? []
        return "changed files (\(count))" + (paths.isEmpty ? "" : ": \(shortened(paths.joined(separator: ", ")))")
    }

    private func checkpoint(_ entry: Entry) -> TimelineRow {
        var value = labelled("value", entry.value["value"])
        if !entry["value_preview"].isEmpty {
            let size = Terminal.size(Int(clamping: entry.value["value_bytes"]?.integerValue ?? 0))
            value = "start of the value (\(size)): \(shortened(entry["value_preview"]))"
        }
        let details = [value, labelled("arguments", entry.value["arguments"]), changedFiles(entry), entry.error]
        return entry.row("checkpoint \(entry["name"]) \(entry["status"])\(entry.after)", details)
    }

    private func modelCall(_ entry: Entry) -> TimelineRow {
        var what = "model call \(entry["name"])"
        if !entry["provider"].isEmpty { what += " at \(entry["provider"])" }
        what += " \(entry["status"])\(entry.after)\(Self.usage(entry.value))"
        if entry.value["replayed"]?.boolValue == true { what += ", replayed" }
        if entry.value["changed"]?.boolValue == true { what += ", request changed and paid again" }
        what += Self.ending(entry["finish_reason"])
        // One successful attempt would only repeat the headline.
        let attempts = entry.value["provider_attempts"]?.arrayValue ?? []
        let isPlain = attempts.count == 1 && entry["status"] == "completed"
        var details: [String] = isPlain ? [] : attempts.map { Self.providerAttempt($0) }
        details += settings(entry)
        let prompt = (entry.value["prompt"]?.arrayValue ?? []).compactMap { journal.messages[TaskPrinting.plain($0)] }
        for sent in showsAll ? prompt : Array(prompt.suffix(1)) { details += message(sent) }
        if let response = entry.value["response"], response != .null { details += message(response) }
        return entry.row(what, details + [entry.error])
    }

    private static func ending(_ finishReason: String) -> String {
        switch finishReason {
        case "": ""
        case "length": ", CUT OFF at the token limit"
        case "content_filter": ", CUT OFF by the content filter"
        default: ", finish reason \(finishReason)"
        }
    }

    /// The tools and parameters of a model call.
    private func settings(_ entry: Entry) -> [String] {
        let tools = (entry.value["tools"]?.arrayValue ?? []).compactMap { journal.tools[TaskPrinting.plain($0)] }
        var lines: [String] = []
        if showsAll {
            lines = tools.map { labelled("offered tool", $0) }
        } else if !tools.isEmpty {
            let names = tools.map { TaskPrinting.plain($0["name"]) }.joined(separator: ", ")
            lines = ["offered tools: \(shortened(names))"]
        }
        if entry.value["parameters"]?.objectValue?.isEmpty == false {
            lines.append(labelled("parameters", entry.value["parameters"]))
        }
        if !entry["dropped_parameters"].isEmpty { lines.append("not sent as given: \(entry["dropped_parameters"])") }
        return lines
    }

    private func message(_ message: JSONValue) -> [String] {
        let role = TaskPrinting.plain(message["role"])
        let text = TaskPrinting.plain(message["text"])
        let calls: [String] = (message["tool_calls"]?.arrayValue ?? []).map { call in
            let arguments = call["arguments"]?.stringValue ?? Self.json(call["arguments"] ?? .null)
            return "\(role) calls \(TaskPrinting.plain(call["name"])): \(shortened(arguments))"
        }
        var lines: [String] = []
        if showsAll, let reasoning = message["reasoning"]?.stringValue { lines.append("\(role) reasons: \(reasoning)") }
        if !text.isEmpty { lines.append("\(role): \(shortened(text))") }
        if let types = message["attachments"] { lines.append("\(role) attaches: \(TaskPrinting.plain(types))") }
        for file in FileReference.all(in: message["files"]?.arrayValue ?? []) {
            lines.append("\(role) file: \(file.summary); \(file.downloadCommand) saves it")
        }
        return lines + calls
    }

    private func toolCall(_ entry: Entry) -> TimelineRow {
        let details = [labelled("arguments", entry.value["arguments"]), labelled("result", entry.value["result"])]
        return entry.row("tool \(entry["name"]) \(entry["status"])\(entry.after)", details + [entry.error])
    }

    private func logLine(_ entry: Entry) -> TimelineRow {
        let lines = entry["message"].split(whereSeparator: \.isNewline).map { String($0) }
        let checkpoint = entry["checkpoint"].isEmpty ? "" : "in \(entry["checkpoint"])"
        let source = ["log", entry["level"], entry["name"], checkpoint].filter { !$0.isEmpty }.joined(separator: " ")
        return entry.row("\(source): \(lines.first ?? "")", Array(lines.dropFirst()))
    }

    private func resume(_ entry: Entry) -> TimelineRow {
        let settlements = ["happened": "has happened", "run_again": "runs again"]
        let start =
            settlements[entry["settled"]].map { ": \(entry["name"]) \($0)" }
            ?? (entry["name"].isEmpty ? "" : " from \(entry["name"])")
        let discarded = ["", "0"].contains(entry["discarded"]) ? "" : "discarded: \(entry["discarded"])"
        return entry.row("resumed by \(entry["resumed_by"])\(start)", [discarded])
    }

    private func move(_ entry: Entry) -> TimelineRow {
        let origin = entry["from_version"].isEmpty ? "" : " from version \(entry["from_version"])"
        let check = entry.value["forced"]?.boolValue == true ? ", without a dry replay" : ""
        return entry.row("moved by \(entry["moved_by"])\(origin) to version \(entry["version"])\(check)")
    }

    private func labelled(_ label: String, _ value: JSONValue?) -> String {
        guard let value, value != .null else { return "" }
        return "\(label): \(shortened(Self.json(value)))"
    }

    private func shortened(_ text: String) -> String {
        if showsAll { return text }
        let start = text.prefix(Self.previewCharacters)
        let line = start.split(whereSeparator: \.isNewline).joined(separator: " ")
        return start.endIndex == text.endIndex ? line : line + "…"
    }

    private static func json(_ value: JSONValue) -> String { String(decoding: value.written(), as: UTF8.self) }

    /// One element of `provider_attempts`.
    static func providerAttempt(_ attempt: JSONValue) -> String {
        let call = Entry(value: attempt)
        let text = "called \(call["provider"]): \(call["outcome"]), \(call["elapsed_ms"]) ms\(usage(attempt))"
        return call.error.isEmpty ? text : "\(text): \(call.error)"
    }

    private static func usage(_ call: JSONValue) -> String {
        var text = ""
        if let tokens = call["tokens"], tokens != .null {
            text += ", \(TaskPrinting.plain(tokens["input"])) + \(TaskPrinting.plain(tokens["output"])) tokens"
        }
        if let cost = call["cost_usd"], cost != .null { text += ", $\(TaskPrinting.plain(cost))" }
        return text
    }
}

/// A journal entry whose fields are read as text. A missing field is empty.
private struct Entry {
    let value: JSONValue

    subscript(field: String) -> String { TaskPrinting.plain(value[field]) }

    var after: String {
        let seconds = value["duration_seconds"]?.numberValue ?? 0
        return seconds < 0.001 ? "" : " after \((seconds * 1_000).rounded() / 1_000) s"
    }

    var error: String {
        guard let error = value["error"], error.objectValue != nil else { return self["error"] }
        let parts = [TaskPrinting.plain(error["type"]), TaskPrinting.plain(error["message"])]
        return parts.filter { !$0.isEmpty }.joined(separator: ": ")
    }

    func row(_ what: String, _ details: [String] = []) -> TimelineRow {
        TimelineRow(
            time: self["started_at"], what: self["step"].isEmpty ? what : "\(self["step"]): \(what)", details: details,
            id: "\(self["id"]) \(self["status"])")
    }
}
