import JSON

/// The API's document of a backtest, with its totals and its text.
struct BacktestReport {
    static let outcomes = ["same", "different", "diverged", "hidden", "failed"]
    private static let differenceCharacters = 100

    let document: JSONValue

    var id: String { field("backtest_id") }
    var status: String { field("status") }
    var isRunning: Bool { status == "running" }
    private var runs: [JSONValue] { document["runs"]?.arrayValue ?? [] }
    var scores: [Double] { runs.compactMap { $0["score"]?.numberValue } }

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
        return outcomes.isEmpty ? text : "\(text): \(outcomes)"
    }

    var text: String {
        var parts = [runTable, summary]
        if !returnedRuns.isEmpty { parts.append(totals) }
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
        ["checkpoint", "message"].compactMap { run["first_difference"]?[$0]?.stringValue }.joined(separator: ": ")
    }

    private func field(_ name: String) -> String { TaskPrinting.plain(document[name]) }

    private var summary: String {
        var rows = [["backtest", id]] + ["agent", "model", "version", "scorer"].map { [$0, field($0)] }
        rows.append(["status", "\(status), \(progress)"])
        rows.append(["spent", "\(field("spent_usd")) of \(field("budget_usd")) USD"])
        if let meanScore { rows.append(["mean score", "\(meanScore), over \(scores.count) of \(runs.count) runs"]) }
        return Terminal.table(rows.filter { !$0[1].isEmpty })
    }

    private var runTable: String {
        let isScored = !field("scorer").isEmpty
        var header = ["RUN", "TASK", "OUTCOME"] + Measure.allCases.map { $0.rawValue.uppercased() }
        if isScored { header.append("SCORE") }
        header.append("FIRST DIFFERENCE")
        let rows = runs.map { run -> [String] in
            var cells = ["number", "task_id"].map { TaskPrinting.plain(run[$0]) }
            guard let outcome = run["outcome"]?.stringValue else { return cells + ["-"] }
            cells.append(outcome)
            for measure in Measure.allCases {
                let amounts = ["before", "after"].map { measure.text(measure.sum($0, of: [run])) }
                cells.append(amounts.joined(separator: " -> "))
            }
            if isScored { cells.append(TaskPrinting.plain(run["score"])) }
            return cells + [String(Self.firstDifference(of: run).prefix(Self.differenceCharacters))]
        }
        return Terminal.table([header] + rows)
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
