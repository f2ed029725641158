import AgentRuntime
import AnalysisKit

/// Rows that stand there more than once, and keys that name more than one row.
struct DuplicateRowsTool: DataTool {
    let name: ToolName = "duplicates"
    let summary = "Finds duplicate rows, and duplicate values in key columns."

    private static let row = Rule(
        id: "data.duplicate-row", severity: .medium, certainty: .measured, title: "A repeated row",
        description: "Every value is the same as in an earlier row: sums and counts have it twice.",
        remediation: "Remove repeated rows, and find out which step writes them.")
    private static let key = Rule(
        id: "data.duplicate-key", severity: .high, certainty: .likely, title: "Duplicate key",
        description: "The column is unique except for this value: a lookup or join returns both rows.",
        remediation: "Give every row a unique key.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        let table = data.table
        var evidence = data.evidence(name)
        let repeated = table.repeatedRows
        var findings: [Finding] = []
        if areIdentifiable(table) {
            findings = table.findings(
                Self.row, repeated.items.map { ($0.line, "the same as \($0.original)") }, count: repeated.count,
                limits: data.limits)
        } else if repeated.count > 0 {
            evidence.notes.append("No column identifies the rows, so repeated rows may be equal observations.")
        }
        for (column, repeats) in keys(of: table) {
            var rule = Self.key
            // Any other column may refer to another table.
            if !table.isOwnKey(column) { rule.severity = .medium }
            let examples: [(line: Int, evidence: String)] = repeats.items.map { item in
                (item.line, "\(column.name)\(item.text.map { " = \($0)," } ?? " is the same") as on \(item.original)")
            }
            findings += table.findings(rule, examples, count: repeats.count, limits: data.limits)
        }
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        evidence.metrics = [Metric("duplicate_rows", "repeated rows", Double(repeated.count))]
        evidence.headline = repeated.count == 0 ? "no row is repeated" : Grouped.many(repeated.count, "repeated row")
        if table.comparedRows < table.rows {
            let scope = "the first \(Grouped.count(table.comparedRows)) rows"
            evidence.coverage.examined = table.comparedRows
            evidence.headline += " in \(scope)"
            evidence.uncheckedParts = ["repeated rows and keys beyond \(scope)"]
        }
        return evidence
    }

    /// Whether two rows are unlikely to be equal by chance: a key, a name or a time tells most rows apart, or several
    /// measurements do.
    private func areIdentifiable(_ table: DataTable) -> Bool {
        let different: Int = table.rows - table.repeatedRows.count
        let telling: [DataColumn] = table.columns.filter { 2 * $0.distinct > different }
        if telling.contains(where: { DataColumn.isKeyName($0.name) && 10 * $0.distinct >= 9 * different }) { return true }
        // A few combinations that occur again and again are categories.
        guard table.columns.count > 1, table.repeatedRows.count <= different else { return false }
        return telling.count > 2 || (table.columns.count > 2 && telling.contains { $0.kind != .number })
            || telling.contains { $0.kind == .date }
    }

    /// The columns that are named like a key and are unique in all but a few rows. A column such as `customer_id`
    /// usually refers to another table, so it must be the first column, and no other key may be free of repeats.
    private func keys(of table: DataTable) -> [(column: DataColumn, repeats: Examples<Repeat>)] {
        let keys = table.columns.compactMap { column -> (column: DataColumn, repeats: Examples<Repeat>)? in
            guard let repeats = column.repeatedKeys, 20 * column.missing <= table.rows,
                20 * (repeats.count + table.repeatedRows.count) <= table.comparedRows
            else { return nil }
            return (column, repeats)
        }
        let hasUniqueKey: Bool = keys.contains { $0.repeats.count == 0 }
        return keys.filter { column, repeats in
            table.isOwnKey(column)
                || (!hasUniqueKey && column.name == table.columns.first?.name
                    && repeats.count <= max(2, table.comparedRows / 100))
        }
    }
}
