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
        // Without a column that tells most rows apart, equal rows may be equal observations.
        let areDistinct = table.columns.contains { 2 * $0.distinct > table.rows - repeated.count }
        var findings = repeated.items.map {
            table.finding(Self.row, line: $0.line, evidence: "the same as \($0.original)", limits: data.limits)
        }
        if !areDistinct, !findings.isEmpty {
            findings.removeLast(findings.count - 1)
            (findings[0].severity, findings[0].certainty) = (.low, .possible)
            findings[0].evidence += "; \(Grouped.many(repeated.count, "repeat")) in all, but no column identifies the rows"
        }
        let keys = keys(of: table)
        for (name, repeats) in keys {
            findings += repeats.items.map { item in
                let evidence = "\(name)\(item.text.map { " = \($0)," } ?? " is the same") as on \(item.original)"
                return table.finding(Self.key, line: item.line, evidence: evidence, limits: data.limits)
            }
        }
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        if areDistinct { evidence.omit(repeated.omitted, Self.row.severity) }
        evidence.omit(keys.reduce(0) { $0 + $1.repeats.omitted }, Self.key.severity)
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

    /// The columns that are named like a key and are unique in all but a few rows. If one of them has no repeats, it
    /// is the key, and columns such as `customer_id` refer to other tables.
    private func keys(of table: DataTable) -> [(name: String, repeats: Examples<Repeat>)] {
        let keys = table.columns.compactMap { column -> (name: String, repeats: Examples<Repeat>)? in
            guard let repeats = column.repeatedKeys, 20 * column.missing <= table.rows,
                20 * (repeats.count + table.repeatedRows.count) <= table.comparedRows
            else { return nil }
            return (column.name, repeats)
        }
        guard keys.contains(where: { $0.repeats.count == 0 }) else { return keys }
        return keys.filter { ["id", "key", "uuid"].contains($0.name.lowercased()) }
    }
}
