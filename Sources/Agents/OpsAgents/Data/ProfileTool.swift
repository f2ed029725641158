import AgentRuntime
import AnalysisKit

/// What each column holds, and where it does not hold what it should.
struct ProfileTool: DataTool {
    let name: ToolName = "profile"
    let summary = "Describes every column of a data set: kind, missing and distinct values, range, quantiles."

    private static let missing = Rule(
        id: "data.missing", severity: .low, certainty: .measured, title: "Values are missing",
        description: "The column is empty or lacks values that its rows need, which suggests a faulty export.",
        remediation: "Find out why the values are missing before you fill them in or leave the rows out.")
    private static let wrongKind = Rule(
        id: "data.wrong-kind", severity: .medium, certainty: .likely, title: "A value of another kind",
        description:
            "Most values of the column are of one kind and this one is not: programs will drop or misread it.",
        remediation: "Correct the values that do not fit their column.")
    private static let mixedUnits = Rule(
        id: "data.mixed-units", severity: .medium, certainty: .measured, title: "A column mixes currencies or units",
        description: "Sums, averages and comparisons over this column have no meaning.",
        remediation: "Convert the values to one unit, or split the table by unit.")
    private static let uneven = Rule(
        id: "data.uneven-row", severity: .medium, certainty: .measured, title: "A row of another length",
        description: "The row has more or fewer fields than the header, so its values may be in the wrong columns.",
        remediation:
            "Correct the rows whose number of fields differs from the header's; look for separators without quotes.")
    private static let unread = Rule(
        id: "data.unread-row", severity: .medium, certainty: .measured, title: "A row that cannot be read",
        description: "The row is not a JSON object and is excluded from all statistics.",
        remediation: "Correct the rows that are no JSON objects; look for lines that were cut or written at once.")
    private static let columnName = Rule(
        id: "data.column-name", severity: .medium, certainty: .measured, title: "A column without a name of its own",
        description: "Programs that find columns by name read the wrong one, or none.",
        remediation: "Give every column a name of its own.")

    func examine(_ data: ExaminedData) throws(AgentError) -> Evidence {
        let (table, limits) = (data.table, data.limits)
        var evidence = data.evidence(name)
        var findings = columnNames(table, limits)
        findings += table.findings(
            Self.uneven, table.uneven.items.map { ($0.line, "\($0.fields) fields instead of \(table.columns.count)") },
            count: table.uneven.count, limits: limits)
        findings += table.findings(
            Self.unread, table.unread.items.map { ($0.line, $0.text) }, count: table.unread.count, limits: limits)
        findings += strays(table, limits) + gaps(table, limits)
        for column in table.columns where column.units.isMixed {
            findings.append(
                table.finding(
                    Self.mixedUnits, line: column.units.groups[1].firstLine,
                    evidence: "\(column.name) has values in \(column.units.symbols)", limits: limits))
        }
        var rows: [[String]] = []
        for column in table.columns {
            try data.interrupt.check()
            rows.append(row(column, of: table.rows))
        }
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        let missing = table.columns.reduce(0) { $0 + $1.missing }
        let values = table.rows * table.columns.count
        let share = values > 0 ? 100 * Double(missing) / Double(values) : 0
        evidence.metrics = [
            Metric("rows", "rows", Double(table.rows)),
            Metric("columns", "columns", Double(table.columns.count)),
            Metric("missing", "missing values", share, unit: .percent),
        ]
        evidence.headline =
            "\(Grouped.many(table.rows, "row")) of \(Grouped.many(table.columns.count, "column")), "
            + (missing == 0 ? "no value is missing" : "\(Grouped.tenths(share)) % of the values are missing")
        evidence.tables = [
            EvidenceTable(
                title: "Columns",
                columns: [
                    .init("Column"), .init("Kind"), .init("Missing", isNumber: true), .init("Distinct", isNumber: true),
                    .init("Least", isNumber: true), .init("Lower quartile", isNumber: true),
                    .init("Median", isNumber: true), .init("Upper quartile", isNumber: true),
                    .init("Greatest", isNumber: true), .init("Most frequent"),
                ], rows: rows, limit: limits.tableRows)
        ]
        if let units = table.unitTable(limits: limits) { evidence.tables.append(units) }
        evidence.notes = table.notes + table.unitNotes + observations(table, limits)
        if table.quantileRows < table.rows {
            evidence.notes.append(
                "Quartiles, histograms and outlier scores are approximate, from a random sample of "
                    + "\(Grouped.count(table.quantileRows)) rows. Counts and the least and greatest values are exact.")
        }
        if table.columns.contains(where: { !$0.isDistinctExact }) {
            evidence.notes.append(
                "Distinct counts marked ≈ are approximate (standard error 0.8 %), and so is the choice of their most frequent value.")
        }
        return evidence
    }

    func headline(of evidence: Evidence, tables: Int) -> String {
        let rows = evidence.metrics.first { $0.name == "rows" }?.value ?? 0
        return "\(tables) tables with \(Grouped.many(Int(rows), "row"))"
    }

    private func columnNames(_ table: DataTable, _ limits: Limits) -> [Finding] {
        var seen: Set<String> = []
        let faults: [(line: Int, evidence: String)] = table.columns.enumerated().compactMap { place, column in
            let isNew = seen.insert(column.name).inserted
            // pandas and R write their row index as a first column without a name.
            guard column.name.isEmpty ? place > 0 : !isNew else { return nil }
            let evidence = column.name.isEmpty ? "column \(place + 1) has no name" : "\(column.name) occurs twice"
            return (table.headerLine, evidence)
        }
        return table.findings(Self.columnName, faults, count: faults.count, limits: limits)
    }

    /// Values of another kind. A row that has them in several columns, such as a second header, is reported once.
    private func strays(_ table: DataTable, _ limits: Limits) -> [Finding] {
        var reported: Set<Int> = []
        return table.columns.flatMap { column -> [Finding] in
            // Identifiers may contain letters.
            guard column.kind == .date || !column.isIdentifier else { return [] }
            guard !column.strays.items.allSatisfy({ Self.isDeliberate($0.text) }) else { return [] }
            let items = column.strays.items.filter { !table.hasOrderedColumns || reported.insert($0.line).inserted }
            let kind: DataColumn.Kind = column.kind == .text ? .number : column.kind
            return table.findings(
                Self.wrongKind, items.map { ($0.line, "\(column.name) = \($0.text) is no \(kind)") },
                count: items.count + column.strays.omitted, limits: limits)
        }
    }

    /// Whether a text is a bound, an estimate or a list of numbers, such as `<5`, `3+`, `c. 1580` or `2, 7`.
    private static func isDeliberate(_ text: String) -> Bool {
        if ["c. ", "ca. ", "~"].contains(where: { text.hasPrefix($0) }), text.last?.isNumber == true { return true }
        let isMarked: Bool =
            text.hasSuffix("+") || text.contains(", ") || ["<", ">", "≤", "≥"].contains { text.hasPrefix($0) }
        return isMarked && text.contains(where: \.isNumber) && !text.contains(where: \.isLetter)
    }

    /// Missing values that are unlikely to be intended. Most columns with gaps are optional.
    private func gaps(_ table: DataTable, _ limits: Limits) -> [Finding] {
        guard table.rows >= 20 else { return [] }
        var findings: [Finding] = []
        // Numbered columns, such as years or `address3`, and many empty ones belong to a fixed layout.
        let empty: [String] = table.columns.filter { $0.kind == .empty && $0.name.last?.isNumber != true }.map(\.name)
        if (1...2).contains(empty.count), table.hasOrderedColumns {
            let evidence = "no value in any of \(Grouped.many(table.rows, "row")): \(empty.joined(separator: ", "))"
            findings.append(table.finding(Self.missing, line: table.firstLine, evidence: evidence, limits: limits))
        }
        for column in table.columns where column.missing > 0 && column.kind != .empty && table.isOwnKey(column) {
            let evidence =
                "\(column.name): \(Grouped.count(column.missing)) of \(Grouped.many(table.rows, "value")) missing, "
                + "the first here"
            findings.append(
                table.finding(Self.missing, line: column.firstMissingLine, evidence: evidence, limits: limits))
        }
        return findings
    }

    /// Facts about columns that matter to an analysis but are not faults.
    private func observations(_ table: DataTable, _ limits: Limits) -> [String] {
        let sparse: [String] = table.columns.filter { $0.missing > 0 && 5 * $0.missing >= table.rows }.map { column in
            "\(column.name) (\(100 * column.missing / table.rows) %)"
        }
        let constant: [String] = table.columns.filter { $0.distinct == 1 && $0.missing == 0 && table.rows > 1 }.map(\.name)
        return [("Many values are missing in", sparse), ("All rows have the same value in", constant)]
            .filter { !$0.1.isEmpty }
            .map { "\($0.0): \($0.1.joined(separator: ", ").shortened(toBytes: limits.evidenceTextBytes))." }
    }

    private func row(_ column: DataColumn, of rows: Int) -> [String] {
        let missing = rows > 0 ? "\(Grouped.tenths(100 * Double(column.missing) / Double(rows))) %" : "–"
        let quantiles = column.summary.map { ([$0.least] + $0.quartiles + [$0.greatest]).map(column.shown) }
        let distinct = (column.isDistinctExact ? "" : "≈ ") + Grouped.count(column.distinct)
        return [column.name, "\(column.kind)", missing, distinct] + (quantiles ?? ["", "", "", "", ""]) + [
            mostFrequent(column)
        ]
    }

    private func mostFrequent(_ column: DataColumn) -> String {
        guard let first = column.frequent.first, first.count > 1 else { return "" }
        return "\(first.text.shortened(toBytes: 40)) (\(Grouped.count(first.count)))"
    }
}
