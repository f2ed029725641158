import JSON

/// The API's document of a backtest, with its totals and its text.
struct BacktestReport {
    static let outcomes = ["same", "different", "diverged", "hidden", "failed"]
    private static let differenceCharacters = 100
    private static let subjectCharacters = 30

    let document: JSONValue

    var id: String { field("backtest_id") }
    var status: String { field("status") }
    var isRunning: Bool { status == "running" }
    private var runs: [JSONValue] { document["runs"]?.arrayValue ?? [] }
    var scores: [Double] { runs.compactMap { $0["score"]?.numberValue } }

    /// The runs of `--repeat`, as a report of their own.
    private var control: BacktestReport? {
        guard var members = document["control"]?.objectValue else { return nil }
        members["runs"] = document["control_runs"]
        return BacktestReport(document: JSONValue(members: members))
    }

    /// The other runs stopped early, so their cost cannot be compared with that of the whole task.
    var returnedRuns: [JSONValue] {
        runs.filter { ["same", "different", "hidden"].contains(TaskPrinting.plain($0["outcome"])) }
    }

    /// It is rounded, so that the mean of equal scores is not below them.
    var meanScore: Double? {
        guard !scores.isEmpty else { return nil }
        let mean = scores.reduce(0, +) / Double(scores.count)
        return (mean * 1e6).rounded() / 1e6
    }

    /// `3 same`, for each of these outcomes that occurs.
    func counts(of outcomes: [String]) -> [String] {
        outcomes.compactMap { outcome -> String? in
            let count = document["outcomes"]?[outcome]?.integerValue ?? 0
            return count > 0 ? "\(count) \(outcome)" : nil
        }
    }

    var progress: String {
        let text = "\(field("finished")) of \(field("total")) runs"
        let outcomes = counts(of: Self.outcomes).joined(separator: ", ")
        let summary = outcomes.isEmpty ? text : "\(text): \(outcomes)"
        return control.map { "\(summary); unchanged, \($0.progress)" } ?? summary
    }

    var text: String {
        var parts = [runTable, summary]
        if !returnedRuns.isEmpty { parts.append(totals) }
        if let control { parts.append(comparison(with: control)) }
        if !counts(of: ["same"]).isEmpty, !field("version").isEmpty {
            parts.append(
                "No effect has run. Their arguments and code were compared, but not the files, environment variables "
                    + "or services that they use.")
        }
        if !counts(of: ["hidden"]).isEmpty {
            parts.append(
                "A hidden run has the same result, but did not test the change.")
        }
        if let run = runs.first(where: { !Self.firstDifference(of: $0).isEmpty }) {
            parts.append("Compare a run with: amas backtest show \(id) --run \(TaskPrinting.plain(run["number"]))")
        }
        return parts.joined(separator: "\n\n")
    }

    static func firstDifference(of run: JSONValue) -> String {
        run["first_difference"]?["message"]?.stringValue ?? ""
    }

    private func field(_ name: String) -> String { TaskPrinting.plain(document[name]) }

    private var summary: String {
        // A worker with a version may bring its own model.
        let isModelKnown = field("version").isEmpty || document["overrides"]?.arrayValue?.contains("model") != false
        let fields = ["agent", "model", "version", "scorer"].filter { $0 != "model" || isModelKnown }
        var rows = [["backtest", id]] + fields.map { [$0, field($0)] }
        rows.append(["status", "\(status), \(progress)"])
        rows.append(["spent", "\(field("spent_usd")) of \(field("budget_usd")) USD"])
        if let meanScore { rows.append(["mean score", "\(meanScore), over \(scores.count) of \(runs.count) runs"]) }
        return Terminal.table(rows.filter { !$0[1].isEmpty })
    }

    private func comparison(with control: BacktestReport) -> String {
        var rows = Self.outcomes.map { outcome -> [String] in [outcome, share(of: outcome), control.share(of: outcome)]
        }
        if let meanScore, let noise = control.meanScore { rows.append(["mean score", "\(meanScore)", "\(noise)"]) }
        let table = Terminal.table([["", "CHANGE", "UNCHANGED"]] + rows)
        return "Beside the unchanged agent with new model responses:\n\(table)"
    }

    private func share(of outcome: String) -> String {
        let count = document["outcomes"]?[outcome]?.integerValue ?? 0
        return "\(count) of \(runs.count) (\(Int((100 * Double(count) / Double(max(1, runs.count))).rounded())) %)"
    }

    private var runTable: String {
        let isScored = !field("scorer").isEmpty
        var header = ["RUN", "TASK", "OUTCOME"] + Measure.allCases.map { $0.rawValue.uppercased() }
        if isScored { header.append("SCORE") }
        header += ["SUBJECT", "FIRST DIFFERENCE"]
        let rows = runs.map { run -> [String] in
            var cells = ["number", "task_id"].map { TaskPrinting.plain(run[$0]) }
            guard let outcome = run["outcome"]?.stringValue else { return cells + ["-"] }
            cells.append(outcome)
            for measure in Measure.allCases {
                let amounts = ["before", "after"].map { measure.text(measure.sum($0, of: [run])) }
                cells.append(amounts.joined(separator: " -> "))
            }
            if isScored { cells.append(TaskPrinting.plain(run["score"])) }
            cells.append(Self.shortened(TaskPrinting.plain(run["subject"]), to: Self.subjectCharacters))
            return cells + [Self.shortened(Self.firstDifference(of: run), to: Self.differenceCharacters)]
        }
        return Terminal.table([header] + rows)
    }

    private static func shortened(_ text: String, to characters: Int) -> String {
        text.count <= characters ? text : text.prefix(characters - 3) + "..."
    }

    private var totals: String {
        let compared = returnedRuns
        let rows = Measure.allCases.map { measure -> [String] in
            let before = measure.sum("before", of: compared)
            let after = measure.sum("after", of: compared)
            let sign = after > before ? "+" : ""
            let change = before > 0 ? "\(sign)\(Terminal.figure((after / before - 1) * 100)) %" : "-"
            return [measure.rawValue, measure.text(before), measure.text(after), change]
        }
        let table = Terminal.table([["", "BEFORE", "AFTER", "CHANGE"]] + rows)
        return "Totals of the runs that returned a result (\(compared.count) of \(runs.count)):\n\(table)"
    }
}

/// What a run reports for `before` and `after`.
private enum Measure: String, CaseIterable {
    case cost = "cost_usd"
    case tokens
    case time = "model_seconds"

    func sum(_ side: String, of runs: [JSONValue]) -> Double {
        runs.compactMap { $0[side]?[rawValue]?.numberValue }.reduce(0, +)
    }

    func text(_ amount: Double) -> String {
        switch self {
        case .cost: TaskPrinting.dollars(amount)
        case .tokens: Terminal.figure(amount)
        case .time: "\((amount * 1_000).rounded() / 1_000)"
        }
    }
}
