import AgentRuntime
import AnalysisKit

extension DataTable {
    private static let listedUnits = 8

    /// Notes on the columns whose values are not comparable with each other.
    var unitNotes: [String] { columns.compactMap(unitNote) }

    /// The statistics of each unit in the columns that mix units; nil if there is no such column.
    func unitTable(limits: Limits) -> EvidenceTable? {
        let rows = columns.filter(\.units.isMixed).flatMap { column in
            column.units.groups.map { group -> [String] in
                let values = [group.least, group.sum / Double(group.count), group.greatest].map(column.shown)
                return [column.name, group.unit.symbol, Grouped.count(group.count)] + values
            }
        }
        guard !rows.isEmpty else { return nil }
        let numbers = ["Values", "Least", "Mean", "Greatest"].map { EvidenceTable.Column($0, isNumber: true) }
        return EvidenceTable(
            title: "Units", columns: [.init("Column"), .init("Unit")] + numbers, rows: rows, limit: limits.tableRows)
    }

    private func unitNote(_ column: DataColumn) -> String? {
        let units = column.units
        if units.isMixed {
            return "\(column.name) has different units or currencies (\(units.symbols)), so it is left out of "
                + "quartiles, outliers, correlations, drift and charts."
        }
        if units.textUnits.count > 1 {
            return "\(column.name) has different units or currencies (\(Self.list(units.textUnits))) and was read as "
                + "text. Convert it to plain numbers in one unit to get statistics."
        }
        if let group = units.groups.first, group.unit == .percent, let all = column.summary?.count, group.count < all {
            return "\(column.name) may have different units: only \(Grouped.count(group.count)) of "
                + "\(Grouped.count(all)) numbers have a percent sign. They are pooled, with 12% read as 12."
        }
        guard column.distinct > 1, column.namesUnits else { return nil }
        let quantities = numeric().filter { !$0.isIdentifier }.map(\.name)
        guard !quantities.isEmpty else { return nil }
        return
            "The rows have different units or currencies (\(column.name): \(Self.list(column.frequent.map(\.text)))). "
            + "Statistics and outliers of \(Self.list(quantities)) pool all rows without conversion; split the table "
            + "by \(column.name) where that unit applies."
    }

    private static func list(_ names: [String]) -> String {
        names.prefix(listedUnits).joined(separator: ", ") + (names.count > listedUnits ? ", …" : "")
    }
}

extension DataColumn {
    /// Whether the column holds the unit or currency of other columns, judged by its name or its values.
    fileprivate var namesUnits: Bool {
        guard kind == .text, !frequent.isEmpty else { return false }
        let letters = name.lowercased().filter(\.isLetter)
        if letters.contains("currency") || ["ccy", "uom", "unit", "units", "unitofmeasure"].contains(letters) {
            return true
        }
        // Single letters are more often sizes or grades.
        let known = frequent.filter { ColumnUnits.isUnit($0.text) }
        return 3 * known.count > 2 * frequent.count && known.contains { $0.text.utf8.count > 1 }
    }
}
