import AgentRuntime
import AnalysisKit

/// Numbers that lie far from the others of their column. All are counted; those beyond a gap are findings.
struct OutliersTool: DataTool {
    let name: ToolName = "outliers"
    let summary = "Finds outliers in numeric columns, by interquartile range and median absolute deviation."

    private static let rule = Rule(
        id: "data.outlier", severity: .low, certainty: .possible, title: "A number far from the others",
        description: "The value may be correct, but it distorts every mean and regression on this column.",
        remediation: "Check the outliers against their source; use medians where they are true.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        var evidence = data.evidence(name)
        var findings: [Finding] = []
        var rows: [[String]] = []
        var longTails: [String] = []
        var count = 0
        let columns = data.table.numeric(atLeast: Outliers.enough)
        for column in columns {
            try data.interrupt.check()
            guard let summary = column.summary else { continue }
            let outliers = summary.outliers
            if outliers.hasLongTail { longTails.append(column.name) }
            guard outliers.count > 0 else { continue }
            count += outliers.count
            rows.append([
                column.name, Grouped.count(outliers.count), Grouped.count(outliers.isolated.count),
                Significant.text(summary.median),
                outliers.isOfLogarithms ? "logarithms" : "values",
            ])
            findings += outliers.isolated.map { outlier in
                var rule = Self.rule
                if outlier.isExtreme { rule.severity = .medium }
                return data.table.finding(
                    rule, line: outlier.line,
                    evidence: "\(column.name) = \(DataColumn.exact(outlier.value)), median "
                        + "\(Significant.text(summary.median)), modified z-score "
                        + Grouped.tenths(outlier.score), limits: data.limits)
            }
        }
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        evidence.metrics = [Metric("outliers", "outliers", Double(count))]
        if !longTails.isEmpty {
            let names = longTails.joined(separator: ", ").shortened(toBytes: data.limits.evidenceTextBytes)
            evidence.notes.append("Distant values are too common to be outliers in: \(names).")
        }
        evidence.headline =
            columns.isEmpty
            ? "no column has enough numbers for outlier detection"
            : findings.isEmpty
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
}
