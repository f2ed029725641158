import AgentRuntime
import AnalysisKit
import JSON

/// Which numbers rise and fall together, and the line through two of them.
struct RelationsTool: DataTool {
    let name: ToolName = "relations"
    let summary = "Correlates numeric columns and fits a linear regression: of y on x, or for the most correlated pair."

    /// Fewer rows agree by chance.
    private static let enough = 10
    private static let shownPairs = 10

    private struct Pair {
        var x: DataColumn
        var y: DataColumn
        var points: [(x: Double, y: Double)]
        var linear: Double
        var ranked: Double

        var strength: Double { max(abs(linear), abs(ranked)) }
    }

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        var evidence = data.evidence(name)
        let columns = Array(data.table.numeric(atLeast: Self.enough).prefix(data.limits.ops.relatedColumns))
        var pairs: [Pair] = []
        for (place, x) in columns.enumerated() {
            try data.interrupt.check()
            pairs += columns[(place + 1)...].compactMap { pair(x, $0) }
        }
        pairs.sort { ($0.strength, $1.x.name, $1.y.name) > ($1.strength, $0.x.name, $0.y.name) }
        evidence.metrics = [
            Metric("related_pairs", "closely related pairs", Double(pairs.count { $0.strength >= 0.7 }))
        ]
        if !pairs.isEmpty { evidence.tables = [table(pairs)] }
        let chosen = try chosenPair(data) ?? pairs.first
        guard let chosen, let line = Statistics.line(through: chosen.points) else {
            evidence.headline = "no two columns of numbers to compare"
            return evidence
        }
        let sign = line.intercept < 0 ? "−" : "+"
        evidence.headline =
            "\(chosen.y.name) ≈ \(Significant.text(line.slope)) · \(chosen.x.name) \(sign) "
            + "\(Significant.text(abs(line.intercept))) explains \(Grouped.tenths(100 * line.fit)) % of its variance"
        evidence.metrics += [
            Metric("fit", "variance explained by the line", 100 * line.fit, unit: .percent)
        ]
        evidence.notes = ["Correlation does not imply causation."]
        return evidence
    }

    /// The columns that the task names.
    private func chosenPair(_ data: ExaminedData) throws(AgentError) -> Pair? {
        guard let x = data.arguments["x"]?.stringValue, let y = data.arguments["y"]?.stringValue else { return nil }
        let (left, right) = (try data.table.column(x, for: "x"), try data.table.column(y, for: "y"))
        guard let pair = pair(left, right) else {
            throw .invalidInput([
                FieldError(
                    field: "parameters.y",
                    message: "\(x) and \(y) must both be numeric and non-constant in at least \(Self.enough) rows")
            ])
        }
        return pair
    }

    private func pair(_ x: DataColumn, _ y: DataColumn) -> Pair? {
        let points = zip(x.numbers, y.numbers).compactMap { x, y in x.flatMap { x in y.map { (x: x, y: $0) } } }
        guard points.count >= Self.enough, let linear = Statistics.correlation(points),
            let ranked = Statistics.rankCorrelation(points)
        else { return nil }
        return Pair(x: x, y: y, points: points, linear: linear, ranked: ranked)
    }

    private func table(_ pairs: [Pair]) -> EvidenceTable {
        EvidenceTable(
            title: "Relations",
            columns: [
                .init("Column"), .init("With"), .init("Pearson", isNumber: true), .init("Spearman", isNumber: true),
                .init("Rows", isNumber: true),
            ],
            rows: pairs.map { pair in
                [
                    pair.x.name, pair.y.name, "\(Significant.rounded(pair.linear, 2))",
                    "\(Significant.rounded(pair.ranked, 2))", Grouped.count(pair.points.count),
                ]
            }, limit: Self.shownPairs)
    }
}
