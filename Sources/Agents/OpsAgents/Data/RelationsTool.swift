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

    /// A column with the order of its sampled values, which is sorted once for all of its pairs.
    private struct Ranked {
        let name: String
        let values: [Double]
        let order: [Int]

        init(_ column: DataColumn) {
            let values = column.sample
            (name, self.values) = (column.name, values)
            order = values.indices.filter { !values[$0].isNaN }.sorted { values[$0] < values[$1] }
        }

        /// By row, among the rows in which `other` has a value too. Equal values share the mean of their ranks.
        func ranks(beside other: Ranked) -> [Double] {
            let rows = other.order.count == values.count ? order : order.filter { !other.values[$0].isNaN }
            var ranks = [Double](repeating: .nan, count: values.count)
            var start = 0
            while start < rows.count {
                var end = start + 1
                while end < rows.count, values[rows[end]] == values[rows[start]] { end += 1 }
                for index in start..<end { ranks[rows[index]] = Double(start + end - 1) / 2 }
                start = end
            }
            return ranks
        }
    }

    private struct Pair {
        var x: Ranked
        var y: Ranked
        var rows: Int
        var line: Statistics.Line
        var linear: Double
        var ranked: Double

        var strength: Double { max(abs(linear), abs(ranked)) }
    }

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        var evidence = data.evidence(name)
        let numeric = data.table.numeric(atLeast: Self.enough)
        let columns = numeric.prefix(data.limits.ops.relatedColumns).map(Ranked.init)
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
        guard let chosen else {
            evidence.headline = "no two columns of numbers to compare"
            return evidence
        }
        let line = chosen.line
        let sign = line.intercept < 0 ? "−" : "+"
        evidence.headline =
            "\(chosen.y.name) ≈ \(Significant.text(line.slope)) · \(chosen.x.name) \(sign) "
            + "\(Significant.text(abs(line.intercept))) explains \(Grouped.tenths(100 * line.fit)) % of its variance"
        evidence.metrics += [
            Metric("fit", "variance explained by the line", 100 * line.fit, unit: .percent)
        ]
        if data.isOnlyTable { evidence.notes = ["Correlation does not imply causation."] }
        if data.table.sampleRows < data.table.rows {
            evidence.notes.append(
                "Correlations are approximate, from a random sample of \(Grouped.count(data.table.sampleRows)) rows.")
        }
        if numeric.count > columns.count {
            evidence.notes.append("Only the first \(columns.count) of \(numeric.count) numeric columns were correlated.")
        }
        return evidence
    }

    func headline(of evidence: Evidence, tables: Int) -> String {
        let pairs = evidence.metrics.first { $0.name == "related_pairs" }?.value ?? 0
        return "\(Grouped.many(Int(pairs), "closely related pair")) of columns in \(tables) tables"
    }

    /// The columns that the task names.
    private func chosenPair(_ data: ExaminedData) throws(AgentError) -> Pair? {
        guard let x = data.arguments["x"]?.stringValue, let y = data.arguments["y"]?.stringValue else { return nil }
        guard data.isOnlyTable || Set(data.table.columns.map(\.name)).isSuperset(of: [x, y]) else { return nil }
        let (left, right) = (try data.table.column(x, for: "x"), try data.table.column(y, for: "y"))
        for (field, column) in [("x", left), ("y", right)] where column.units.isMixed {
            let message = "\(column.name) has different units or currencies (\(column.units.symbols))"
            throw .invalidInput([FieldError(field: "parameters.\(field)", message: message)])
        }
        guard let pair = pair(Ranked(left), Ranked(right)) else {
            throw .invalidInput([
                FieldError(
                    field: "parameters.y",
                    message: "\(x) and \(y) must both be numeric and non-constant in at least \(Self.enough) rows")
            ])
        }
        return pair
    }

    private func pair(_ x: Ranked, _ y: Ranked) -> Pair? {
        func points(_ x: [Double], _ y: [Double]) -> [(x: Double, y: Double)] {
            var points: [(x: Double, y: Double)] = []
            points.reserveCapacity(x.count)
            for row in 0..<min(x.count, y.count) where !x[row].isNaN && !y[row].isNaN { points.append((x[row], y[row])) }
            return points
        }
        let values = points(x.values, y.values)
        guard values.count >= Self.enough, let line = Statistics.line(through: values),
            let ranked = Statistics.correlation(points(x.ranks(beside: y), y.ranks(beside: x)))
        else { return nil }
        let linear = line.slope < 0 ? -line.fit.squareRoot() : line.fit.squareRoot()
        return Pair(x: x, y: y, rows: values.count, line: line, linear: linear, ranked: ranked)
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
                    "\(Significant.rounded(pair.ranked, 2))", Grouped.count(pair.rows),
                ]
            }, limit: Self.shownPairs)
    }
}
