import AgentRuntime
import JSON
import Node

/// Tasks as a person or a script wants to read them.
enum TaskPrinting {
    private static let listedErrorCharacters = 120

    static func print(_ task: JSONValue, _ format: OutputFormat) {
        switch format {
        case .json: printJSON(task)
        case .table: Terminal.output(text(task))
        }
    }

    /// The report alone; the whole task where there is no report, or as JSON.
    static func printReport(_ task: JSONValue, _ format: OutputFormat) {
        let report = plain(task["output"])
        switch format {
        case .json: Terminal.output(json(task))
        case .table:
            let hasReport = task["status"] == "completed" && !report.isEmpty
            Terminal.output(hasReport ? PlainReport.text(report) : text(task))
        }
    }

    /// - Throws: with code 1 if the task has ended otherwise than well.
    static func checkSuccess(_ task: JSONValue) throws(CommandFailure) {
        let status = plain(task["status"])
        guard status == "completed" else {
            throw CommandFailure(
                code: .failed, message: status == "failed" ? "the task failed" : "the task is \(status)")
        }
    }

    static func printList(_ page: JSONValue, _ format: OutputFormat, showsErrors: Bool = false) {
        guard format == .table else { return printJSON(page) }
        let tasks = page["tasks"]?.arrayValue ?? []
        var header = ["TASK", "STATUS", "TYPE", "PRIORITY", "CREATED", "TITLE"]
        let showsTags = tasks.contains { !plain($0["tags"]).isEmpty }
        let showsParents = tasks.contains { !plain($0["parent_id"]).isEmpty }
        if showsTags { header.append("TAGS") }
        if showsParents { header.append("PARENT") }
        if showsErrors { header.append("ERROR") }
        let rows = tasks.map { task -> [String] in
            var cells = [plain(task["task_id"]), status(of: task)]
            cells += ["task_type", "priority", "created_at", "title"].map { plain(task[$0]) }
            if showsTags { cells.append(plain(task["tags"])) }
            if showsParents { cells.append(plain(task["parent_title"] ?? task["parent_id"])) }
            if showsErrors { cells.append(listedError(of: task)) }
            return cells
        }
        Terminal.output(Terminal.table([header] + rows))
        guard let total = page["total"]?.integerValue, total > tasks.count else { return }
        let next = page["next_cursor"]?.stringValue.map { "; next page: --cursor '\($0)'" } ?? ""
        Terminal.error("\(tasks.count) of \(total)\(next)")
    }

    /// The API also calls a task pending that has started and is suspended.
    static func status(of task: JSONValue) -> String {
        let isSuspended = ["message", "children", "delay"].contains(plain(task["waiting"]?["reason"]))
        return task["status"] == "pending" && isSuspended ? "waiting" : plain(task["status"])
    }

    static func listedError(of task: JSONValue) -> String {
        String(words(ofFailure: task["error_details"]).prefix(listedErrorCharacters))
    }

    /// - Parameter costs: a task's `execution_metadata`, or an element of a list of children.
    static func costWithChildren(_ costs: JSONValue?) -> String {
        dollars((costs?["cost_usd"]?.numberValue ?? 0) + (costs?["children_cost_usd"]?.numberValue ?? 0))
    }

    /// Rounds a sum to millionths.
    static func dollars(_ amount: Double) -> String {
        let rounded = (amount * 1e6).rounded() / 1e6
        return rounded == 0 ? "0" : plain(.number(rounded))
    }

    static func printJSON(_ value: JSONValue) { Terminal.output(json(value)) }

    private static func json(_ value: JSONValue) -> String {
        Terminal.printable(json: (try? AgentJSON.encode(value)) ?? [])
    }

    static func plain(_ value: JSONValue?) -> String {
        switch value {
        case nil, .null: ""
        case .string(let text): text
        case .bool(let flag): flag ? "yes" : "no"
        case .integer(let number): "\(number)"
        // Down to millionths without an exponent.
        case .number(let number) where (1e-6..<9.95e-5).contains(number):
            "0.0000" + "\(Int((number * 1e6).rounded()) + 100)".dropFirst()
        case .number(let number): "\(number)"
        case .array(let items): items.map { plain($0) }.joined(separator: ", ")
        case .object: "…"
        }
    }

    /// Why something has failed or was cancelled, with whom or what it is about: `dependency_failed (task_1)`,
    /// `cancelled by ann: the wrong folder`.
    static func words(ofFailure failure: JSONValue?) -> String {
        var text = plain(failure?["reason"])
        let (subject, message) = (plain(failure?["subject"]), plain(failure?["message"]))
        let isDecision = ["cancelled", "rejected"].contains(text)
        if !subject.isEmpty { text += isDecision ? " by \(subject)" : " (\(subject))" }
        return [text, message].filter { !$0.isEmpty }.joined(separator: ": ")
    }

    /// What to do about a task whose replay has left the stored path, or has found an unknown outcome.
    static func failureHint(_ task: JSONValue) -> String? {
        let id = plain(task["task_id"])
        if task["error_details"]?["reason"] == "outcome_unknown" {
            let name = "'\(plain(task["error_details"]?["subject"]).replacing("'", with: "'\\''"))'"
            return """
                Check whether the effect has happened. The call's arguments are in: amas task explain \(id)
                  It has happened: amas task resume \(id) --happened=\(name) --value JSON
                  It has not:      amas task resume \(id) --run-again=\(name)
                """
        }
        guard task["error_details"]?["reason"] == "diverged" else { return nil }
        return """
            The worker's code does not match what this task has stored. Its checkpoints and messages are kept.
              Continue it on code that matches: amas task resume \(id) --worker-version VERSION
              Save it for a local replay:       amas task export \(id)
            """
    }

    /// Whether a person has to decide before the task goes on.
    private static func isWaiting(_ task: JSONValue) -> Bool { task["status"]?.stringValue == "waiting_approval" }

    /// What there is to decide on: the reports of the steps that have ended.
    private static func reports(_ task: JSONValue) -> [String] {
        (task["agent_results"]?.objectValue ?? [:]).sorted { $0.key < $1.key }.map { step, result in
            "step \(step) finished:\n\n\(PlainReport.text(plain(result["output"])))"
        }
    }

    /// One row for each worker's value that is in the file store instead of the task.
    private static func largeResults(_ task: JSONValue) -> [[String]] {
        let results = (task["agent_results"]?.objectValue ?? [:]).sorted { $0.key < $1.key }
        return results.compactMap { step, result -> [String]? in
            guard let bytes = result["data_file"]?["bytes"]?.integerValue else { return nil }
            let command = "amas task data \(plain(task["task_id"])) --step \(step)"
            return ["data", "\(Terminal.size(Int(clamping: bytes))) (\(command) prints it)"]
        }
    }

    /// One row for each file that the task was given, and for each that its results refer to.
    private static func fileRows(_ task: JSONValue) -> [[String]] {
        func rows(_ label: String, _ values: [JSONValue]) -> [[String]] {
            FileReference.all(in: values).map { [label, "\($0.summary); \($0.downloadCommand) saves it"] }
        }
        return rows("attached", task["files"]?.arrayValue ?? []) + rows("file", ResultFiles.inlineData(of: task))
    }

    private static func costRows(_ metadata: JSONValue?) -> [[String]] {
        let own = metadata?["cost_usd"]?.numberValue ?? 0
        guard let children = metadata?["children"]?.integerValue, children > 0 else {
            return own > 0 ? [["cost", "\(dollars(own)) USD"]] : []
        }
        return [
            ["children", "\(children)"],
            ["cost", "\(costWithChildren(metadata)) USD with its children, \(dollars(own)) USD without"],
        ]
    }

    private static func text(_ task: JSONValue) -> String {
        let names = [
            ("task", "task_id"), ("title", "title"), ("type", "task_type"), ("target", "target"), ("status", "status"),
            ("agents", "assigned_agents"), ("created", "created_at"), ("duration", "duration_seconds"),
            ("quality", "quality_score"), ("summary", "summary"), ("tags", "tags"), ("parent", "parent_id"),
        ]
        var rows = names.map { label, field -> [String] in
            if field == "status" { return [label, status(of: task)] }
            let seconds = field.hasSuffix("_seconds") ? task[field]?.numberValue : nil
            return [label, seconds.map(Outline.duration) ?? plain(task[field])]
        }.filter { !$0[1].isEmpty }
        if let version = task["execution_metadata"]?["version"]?.stringValue { rows.append(["version", version]) }
        rows += costRows(task["execution_metadata"])
        let failure = words(ofFailure: task["error_details"])
        if !failure.isEmpty { rows.append(["error", failure]) }
        let artifacts = TaskArtifacts(task).documents.map(\.name).joined(separator: ", ")
        if !artifacts.isEmpty {
            rows.append([
                "artifacts", "\(artifacts) (amas task get \(plain(task["task_id"])) --artifacts DIR writes them)",
            ])
        }
        rows += fileRows(task)
        rows += largeResults(task)
        var text = Terminal.table(rows)
        if let output = task["output"]?.stringValue, !output.isEmpty {
            text += "\n\n" + PlainReport.text(output)
        } else if let data = task["result"]?["data"], data != .null {
            text += "\n\n" + json(data)
        }
        if let hint = failureHint(task) { text += "\n\n" + hint }
        if isWaiting(task) { text += reports(task).map { "\n\n" + $0 }.joined() }
        return text
    }
}
