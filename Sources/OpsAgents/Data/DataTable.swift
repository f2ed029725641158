import AnalysisKit

/// The first occurrences of something, and the number of all.
struct Examples<Item: Sendable>: Sendable {
    static var limit: Int { 200 }

    var items: [Item] = []
    var count: Int = 0

    var omitted: Int { count - items.count }

    mutating func add(_ item: @autoclosure () -> Item) {
        count += 1
        if items.count < Self.limit { items.append(item()) }
    }
}

/// A row, or its key, that an earlier row already has.
struct Repeat: Sendable {
    var line: Int
    var firstLine: Int
    /// From 1.
    var row: Int
    var firstRow: Int
    var hash: UInt64
    /// The repeated key, if its text was kept.
    var text: String?

    /// Minified JSON has all rows on one line.
    var original: String { line == firstLine ? "row \(firstRow) (this is row \(row))" : "line \(firstLine)" }
}

/// The statistics of one table. The rows themselves are not kept.
struct DataTable: Sendable {
    /// The file's path, followed by `#` and the sheet if a workbook has several tables.
    var name: String
    var columns: [DataColumn] = []
    var rows: Int = 0
    /// The length of its text.
    var bytes: Int = 0
    var headerLine: Int = 1
    var firstLine: Int = 1
    /// False for JSON, whose keys have no order.
    var hasOrderedColumns: Bool = true
    /// Rows with more or fewer fields than there are columns.
    var uneven = Examples<(line: Int, fields: Int)>()
    /// JSON values that are not objects.
    var unread = Examples<(line: Int, text: String)>()
    var repeatedRows = Examples<Repeat>()
    /// The first rows, which were checked for repeats.
    var comparedRows: Int = 0
    /// The randomly chosen rows behind quantiles and histograms; `rows` if they are exact.
    var quantileRows: Int = 0
    /// The randomly chosen rows in each column's `sample`.
    var sampleRows: Int = 0
    /// How the file was read.
    var notes: [String] = []

    func numeric(atLeast count: Int = 1) -> [DataColumn] {
        columns.filter { $0.kind == .number && $0.summary?.count ?? 0 >= count }
    }

    /// - Parameter field: of the arguments, for the refusal.
    func column(_ name: String, for field: String) throws(AgentError) -> DataColumn {
        if let column = columns.first(where: { $0.name == name }) { return column }
        let known = columns.prefix(20).map(\.name).joined(separator: ", ")
        throw .invalidInput([
            FieldError(field: "parameters.\(field)", message: "no column '\(name)'; the columns are \(known)")
        ])
    }

    func finding(_ rule: Rule, line: Int, evidence: String, limits: Limits) -> Finding {
        rule.finding(in: name, line: line, evidence: evidence, limits: limits)
    }
}

/// The statistics of one column.
struct DataColumn: Sendable {
    enum Kind: Sendable {
        case number, date, boolean, text, empty
    }

    static let frequentValues: Int = 50

    let name: String
    let kind: Kind
    let missing: Int
    let firstMissingLine: Int
    let distinct: Int
    let isDistinctExact: Bool
    /// The most frequent texts first. Empty for numbers and dates.
    let frequent: [(text: String, count: Int)]
    /// Values that are not of the column's kind.
    let strays: Examples<(line: Int, text: String)>
    /// Of numbers, and of dates as seconds since 1970.
    let summary: NumberSummary?
    /// The values of the table's sampled rows, NaN where a row has none. Empty without a `summary`.
    let sample: [Double]
    /// Nil unless the column is named like a key and was checked.
    var repeatedKeys: Examples<Repeat>?

    static func isKeyName(_ name: String) -> Bool {
        let lastWord = name.lowercased().split { $0 == "_" || $0 == " " || $0 == "-" }.last
        return ["id", "key", "uuid"].contains(lastWord ?? "") || name.hasSuffix("Id")
    }

    /// A value of this column, rounded for reading.
    func shown(_ value: Double) -> String {
        kind == .date ? Day.text(Int64(value)) : Significant.text(value)
    }

    /// A number with all its digits, however the file spells it.
    static func exact(_ value: Double) -> String {
        value == value.rounded() && abs(value) < 1e15 ? String(Int(value)) : String(value)
    }
}
