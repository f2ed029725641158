import AgentRuntime
import AnalysisKit
import Glibc

/// Numbers that lie far from the others of their column.
///
/// Two measures must agree, of which neither is moved by the outliers themselves: Tukey's fences (1.5 times the distance of the
/// quarters beyond them) and the modified z-score (Iglewicz and Hoaglin, How to Detect and Handle Outliers, 1993: 0.6745 ·
/// distance from the median ÷ median deviation, above 3.5). Where more than half of the values are equal the median deviation is
/// 0; for that case they take the mean deviation: distance from the median ÷ (1.253314 · mean deviation).
struct OutliersTool: DataTool {
    let name: ToolName = "outliers"
    let summary = "Finds outliers in numeric columns, by interquartile range and median absolute deviation."

    /// Fewer numbers have no shape that one could stand out of.
    private static let enough = 12
    /// Above this share they are no outliers but the way the column is.
    private static let rare = 0.02

    private static let rule = Rule(
        id: "data.outlier", severity: .low, certainty: .possible, title: "A number far from the others",
        description: "The value may be correct, but it distorts every mean and regression on this column.",
        remediation: "Check the outliers against their source; use medians where they are true.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        var evidence = data.evidence(name)
        var findings: [Finding] = []
        var rows: [[String]] = []
        let columns = data.table.numeric(atLeast: Self.enough)
        for column in columns {
            try data.interrupt.check()
            guard let (outliers, isOfLogarithms) = outliers(of: column) else {
                evidence.notes.append(
                    "\(column.name) has a long tail by nature; none of its values was called an outlier.")
                continue
            }
            guard !outliers.isEmpty else { continue }
            rows.append([
                column.name, Grouped.count(outliers.count), Significant.text(Statistics.median(column.present)),
                isOfLogarithms ? "logarithms" : "values",
            ])
            findings += outliers.map { outlier in
                var rule = Self.rule
                if outlier.score > 10 { rule.severity = .medium }
                return data.table.finding(
                    rule, row: outlier.row,
                    evidence: "\(column.name) = \(column.texts[outlier.row] ?? ""), median "
                        + "\(Significant.text(Statistics.median(column.present))), modified z-score "
                        + Grouped.tenths(outlier.score), limits: data.limits)
            }
        }
        evidence.setFindings(findings, limit: data.limits.findingsPerTool)
        evidence.metrics = [Metric("outliers", "outliers", Double(findings.count))]
        evidence.headline =
            columns.isEmpty
            ? "no column has enough numbers for outlier detection"
            : findings.isEmpty
                ? "no outliers in \(Grouped.many(columns.count, "column")) of numbers"
                : "\(Grouped.many(findings.count, "outlier")) in \(Grouped.many(rows.count, "column"))"
        if !rows.isEmpty {
            evidence.tables = [
                EvidenceTable(
                    title: "Outliers",
                    columns: [
                        .init("Column"), .init("Outliers", isNumber: true), .init("Median", isNumber: true),
                        .init("Method"),
                    ], rows: rows, limit: data.limits.tableRows)
            ]
        }
        return evidence
    }

    private struct Outlier {
        var row: Int
        var score: Double
    }

    /// Nil where there are too many to be any. Amounts and durations often spread by factors: then their logarithms are judged.
    private func outliers(of column: DataColumn) -> (found: [Outlier], isOfLogarithms: Bool)? {
        func isRare(_ found: [Outlier]) -> Bool {
            found.count <= max(1, Int(Self.rare * Double(column.present.count)))
        }
        let found = judge(column.numbers, column.present)
        if isRare(found) { return (found, false) }
        guard let least = column.present.first, least > 0 else { return nil }
        let logarithms = judge(column.numbers.map { $0.map { log($0) } }, column.present.map { log($0) })
        return isRare(logarithms) ? (logarithms, true) : nil
    }

    private func judge(_ numbers: [Double?], _ sorted: [Double]) -> [Outlier] {
        let (lower, upper) = (Statistics.quantile(0.25, of: sorted), Statistics.quantile(0.75, of: sorted))
        let reach = 1.5 * (upper - lower)
        let median = Statistics.median(sorted)
        let (unit, least) = scale(of: sorted)
        guard unit > 0 else { return [] }
        return numbers.enumerated().compactMap { row, number in
            guard let number, number < lower - reach || number > upper + reach else { return nil }
            let distance = abs(number - median)
            return distance > least && distance / unit > 3.5 ? Outlier(row: row, score: distance / unit) : nil
        }
    }

    /// - Returns: the distance from the median that has a score of 1, or 0 where all values are equal; and the distance up to which
    ///   nothing is an outlier.
    private func scale(of sorted: [Double]) -> (unit: Double, least: Double) {
        let deviation = Statistics.medianDeviation(sorted)
        guard deviation == 0 else { return (deviation / 0.6745, 0) }
        // A rare 1 among zeros is an answer, and a 2 among ones a count: whole numbers have nothing nearer.
        let isWhole = sorted.allSatisfy { $0 == $0.rounded() }
        return (1.253314 * Statistics.meanDeviation(sorted), isWhole ? 1 : 0)
    }
}
