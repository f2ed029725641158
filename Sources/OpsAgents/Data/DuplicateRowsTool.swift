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
        var findings: [Finding] = []
        var first: [[String?]: Int] = [:]
        var repeated: Set<Int> = []
        for row in table.lines.indices {
            if row.isMultiple(of: 4_096) { try data.interrupt.check() }
            let values = table.columns.map { $0.texts[row] }
            guard let earlier = first[values] else {
                first[values] = row
                continue
            }
            repeated.insert(row)
            findings.append(
                table.finding(
                    Self.row, row: row, evidence: "the same as line \(table.lines[earlier])", limits: data.limits))
        }
        for column in table.columns where isKey(column) {
            try data.interrupt.check()
            var first: [String: Int] = [:]
            for (row, text) in column.texts.enumerated() where !repeated.contains(row) {
                guard let text else { continue }
                if let earlier = first[text] {
                    let evidence = "\(column.name) = \(text), as on line \(table.lines[earlier])"
                    findings.append(table.finding(Self.key, row: row, evidence: evidence, limits: data.limits))
                } else {
                    first[text] = row
                }
            }
        }
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        evidence.metrics = [Metric("duplicate_rows", "repeated rows", Double(repeated.count))]
        evidence.headline = repeated.isEmpty ? "no row is repeated" : "\(Grouped.many(repeated.count, "repeated row"))"
        return evidence
    }

    /// Named like a key, and one for all but a few rows. A key of other rows repeats much more.
    private func isKey(_ column: DataColumn) -> Bool {
        let name = column.name.lowercased()
        guard
            ["id", "key", "uuid"].contains(where: { name == $0 || name.hasSuffix("_\($0)") })
                || column.name.hasSuffix("Id")
        else { return false }
        let given = column.texts.lazy.compactMap(\.self)
        return Double(Set(given).count) >= 0.95 * Double(given.count)
    }
}
