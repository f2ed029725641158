import AgentRuntime
import AnalysisKit

/// What has changed against an earlier set of the same columns.
struct DriftTool: DataTool {
    let name: ToolName = "drift"
    let summary = "Compares every column with the same column of a baseline: shares, distribution, missing values."

    private static let parts = 10

    private static let column = Rule(
        id: "data.drift.columns", severity: .high, certainty: .measured, title: "The columns have changed",
        description: "Programs made for the baseline do not find what they read.",
        remediation: "Bring the columns back, or change what reads them together with the data.")
    private static let values = Rule(
        id: "data.drift.values", severity: .medium, certainty: .measured, title: "The values have shifted",
        description: "What was learned or tuned on the baseline may be wrong for these rows.",
        remediation: "Find out what has changed where the data comes from; renew models and thresholds that rest on it."
    )
    private static let missing = Rule(
        id: "data.drift.missing", severity: .medium, certainty: .measured, title: "More values are missing than before",
        description: "A source may have stopped to deliver the column.",
        remediation: "Look at the source of columns that have lost their values.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        guard let baseline = data.baseline else { return .nothingToDo(name) }
        let (table, limits) = (data.table, data.limits)
        var evidence = data.evidence(name)
        var findings: [Finding] = []
        let old = Dictionary(baseline.columns.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
        let gone = old.keys.filter { name in !table.columns.contains { $0.name == name } }.sorted()
        for name in gone {
            findings.append(table.finding(Self.column, line: table.headerLine, evidence: "\(name) is gone", limits: limits))
        }
        var rows: [[String]] = []
        for column in table.columns {
            try data.interrupt.check()
            guard let before = old[column.name] else {
                var rule = Self.column
                rule.severity = .low
                findings.append(table.finding(rule, line: table.headerLine, evidence: "\(column.name) is new", limits: limits))
                continue
            }
            let share = (before: share(before.missing, baseline), now: share(column.missing, table))
            if share.now - share.before >= 0.1 {
                let evidence =
                    "\(column.name): \(Grouped.tenths(100 * share.now)) % missing, \(Grouped.tenths(100 * share.before)) % before"
                findings.append(
                    table.finding(Self.missing, line: column.firstMissingLine, evidence: evidence, limits: limits))
            }
            let units = Set((before.units.groups + column.units.groups).map(\.unit.symbol)).sorted()
            guard units.count <= 1 else {
                evidence.uncheckedParts.append(
                    "drift of \(column.name) (different units or currencies: \(units.joined(separator: ", ")))")
                continue
            }
            guard let index = shift(from: before, to: column) else { continue }
            rows.append([column.name, "\(Significant.rounded(index, 3))", middle(before), middle(column)])
            guard index >= 0.1 else { continue }
            var rule = Self.values
            if index < 0.25 { rule.severity = .low }
            findings.append(
                table.finding(
                    rule, line: table.headerLine,
                    evidence:
                        "\(column.name): stability index \(Significant.rounded(index, 2)), \(middle(before)) before, "
                        + "\(middle(column)) now", limits: limits))
        }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline =
            findings.isEmpty
            ? "nothing has shifted against \(baseline.name)"
            : "\(Grouped.many(findings.count, "shift")) against \(baseline.name)"
        evidence.tables = [
            EvidenceTable(
                title: "Against \(baseline.name)",
                columns: [
                    .init("Column"), .init("Stability index", isNumber: true), .init("Before", isNumber: true),
                    .init("Now", isNumber: true),
                ], rows: rows, limit: limits.tableRows)
        ]
        if table.sampleRows < table.rows || baseline.sampleRows < baseline.rows {
            evidence.notes = [
                "The stability index of numbers and dates is approximate, from random samples of "
                    + "\(Grouped.count(table.sampleRows)) and \(Grouped.count(baseline.sampleRows)) rows."
            ]
        }
        return evidence
    }

    private func share(_ count: Int, _ table: DataTable) -> Double { Double(count) / Double(max(1, table.rows)) }

    /// Nil for columns that are not of the same kind, or where every row has a value of its own.
    private func shift(from before: DataColumn, to now: DataColumn) -> Double? {
        guard before.kind == now.kind, before.kind != .empty else { return nil }
        let (old, new) = (before.sample.filter { !$0.isNaN }.sorted(), now.sample.filter { !$0.isNaN }.sorted())
        if !old.isEmpty, !new.isEmpty {
            // The tenths of the baseline are the parts whose shares are compared.
            let bounds = Set(
                (1..<Self.parts).map { Statistics.quantile(Double($0) / Double(Self.parts), of: old) })
            let sorted = bounds.sorted()
            func counts(_ values: [Double]) -> [Int] {
                var counts = [Int](repeating: 0, count: sorted.count + 1)
                var part = 0
                for value in values {
                    while part < sorted.count, value > sorted[part] { part += 1 }
                    counts[part] += 1
                }
                return counts
            }
            return Statistics.stabilityIndex(
                zip(counts(old), counts(new)).map { (before: $0, now: $1) })
        }
        guard before.summary == nil, max(before.distinct, now.distinct) <= DataColumn.frequentValues else { return nil }
        var counts: [String: (before: Int, now: Int)] = [:]
        for (text, count) in before.frequent { counts[text, default: (0, 0)].before += count }
        for (text, count) in now.frequent { counts[text, default: (0, 0)].now += count }
        guard counts.count <= DataColumn.frequentValues else { return nil }
        return Statistics.stabilityIndex(Array(counts.values))
    }

    private func middle(_ column: DataColumn) -> String {
        column.summary.map { column.shown($0.median) } ?? Grouped.many(column.distinct, "value")
    }
}
