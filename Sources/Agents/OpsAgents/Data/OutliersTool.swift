import AgentRuntime
import AnalysisKit

/// Numbers that lie far from the others of their column. All are counted; those that look like errors are
/// findings.
struct OutliersTool: DataTool {
    let name: ToolName = "outliers"
    let summary = "Finds outliers in numeric columns, by interquartile range and median absolute deviation."

    private static let rule = Rule(
        id: "data.outlier", severity: .medium, certainty: .possible, title: "A number far from the others",
        description: "The value looks like a typing error or a placeholder, and distorts every mean of this column.",
        remediation: "Check the outliers against their source; use medians where they are true.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        var evidence = data.evidence(name)
        var rows: [[String]] = []
        var longTails: [String] = []
        var count = 0
        var suspects: [(column: DataColumn, values: [Outliers.Isolated])] = []
        let columns = data.table.numeric(atLeast: Outliers.enough)
        for column in columns {
            try data.interrupt.check()
            guard let summary = column.summary else { continue }
            let outliers = summary.outliers
            if outliers.hasLongTail, outliers.count == 0 { longTails.append(column.name) }
            guard outliers.count > 0 else { continue }
            count += outliers.count
            rows.append([
                column.name, Grouped.count(outliers.count), Grouped.count(outliers.isolated.count),
                Significant.text(summary.median),
                outliers.isOfLogarithms ? "logarithms" : "values",
            ])
            if !column.isIdentifier { suspects.append((column, outliers.isolated)) }
        }
        let findings: [Finding] = self.findings(suspects, in: data.table, data.limits)
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        evidence.metrics = [Metric("outliers", "outliers", Double(count))]
        if !longTails.isEmpty {
            let names = longTails.joined(separator: ", ").shortened(toBytes: data.limits.evidenceTextBytes)
            evidence.notes.append("Distant values are too common to be outliers in: \(names).")
        }
        evidence.headline =
            columns.isEmpty
            ? "no column has enough numbers for outlier detection"
            : count == 0
                ? "no outliers in \(Grouped.many(columns.count, "column")) of numbers"
                : "\(Grouped.many(count, "outlier")) in \(Grouped.many(rows.count, "column"))"
        if !rows.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Outliers",
                    columns: [
                        .init("Column"), .init("Outliers", isNumber: true), .init("Beyond a gap", isNumber: true),
                        .init("Median", isNumber: true),
                        .init("Method"),
                    ], rows: rows, limit: data.limits.tableRows)
            ]
        }
        return evidence
    }

    private func findings(
        _ outliers: [(column: DataColumn, values: [Outliers.Isolated])], in table: DataTable, _ limits: Limits
    ) -> [Finding] {
        let byLine = Dictionary(grouping: outliers.flatMap(\.values), by: \.line)
        return outliers.flatMap { column, values -> [Finding] in
            // A row that stands out in several columns is a total or a large member, not a typing error. Rows of JSON
            // may share a line.
            let suspects = values.filter {
                $0.isPlaceholder || ($0.isExtreme && (byLine[$0.line]?.count == 1 || !table.hasOrderedColumns))
            }
            let median: String = Significant.text(column.summary?.median ?? 0)
            let examples: [(line: Int, evidence: String)] = suspects.map { outlier in
                let value: String = "\(column.name) = \(DataColumn.exact(outlier.value))"
                return (outlier.line, "\(value), median \(median), next value \(Significant.text(outlier.next))")
            }
            let isCut: Bool = examples.count >= Examples<Int>.limit
            return table.findings(Self.rule, examples, count: examples.count, isLowerBound: isCut, limits: limits)
        }
    }
}
