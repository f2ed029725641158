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

    /// Whether the column is named as the key of this table: `id`, or `order_id` in `orders.csv`.
    func isOwnKey(_ column: DataColumn) -> Bool {
        guard DataColumn.isKeyName(column.name) else { return false }
        let own: String = column.name.lowercased().filter(\.isLetter)
        let file: String = (name.split(separator: "/").last ?? "").prefix { $0 != "." }.lowercased().filter(\.isLetter)
        return ["id", "uuid"].contains(own)
            || (own.hasSuffix("id") && [file + "id", file.dropLast() + "id"].contains(own))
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

    /// One finding for each of up to two occurrences of a fault. More become one finding at the first occurrence.
    /// - Parameter count: the number of all occurrences, which may exceed the examples.
    func findings(
        _ rule: Rule, _ examples: [(line: Int, evidence: String)], count: Int, isLowerBound: Bool = false,
        limits: Limits
    ) -> [Finding] {
        guard count > 2, let first = examples.first else {
            return examples.map { finding(rule, line: $0.line, evidence: $0.evidence, limits: limits) }
        }
        let places: [String] = Set(examples.map(\.line)).subtracting([first.line]).sorted().map { "line \($0)" }
        return [
            finding(rule, line: first.line, evidence: first.evidence, limits: limits)
                .folding(count - 1, at: places, isLowerBound: isLowerBound)
        ]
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
    /// The distribution of numbers, or of dates as seconds since 1970. Nil if the units are mixed.
    let summary: NumberSummary?
    /// The values of the table's sampled rows, NaN where a row has none. Empty without a `summary`.
    let sample: [Double]
    let units: ColumnUnits
    /// Nil unless the column is named like a key and was checked.
    var repeatedKeys: Examples<Repeat>?

    static func isKeyName(_ name: String) -> Bool {
        let lastWord = name.lowercased().split { $0 == "_" || $0 == " " || $0 == "-" }.last
        return ["id", "key", "uuid"].contains(lastWord ?? "") || name.hasSuffix("Id")
    }

    /// Whether the name says that the values are labels, not quantities.
    var isIdentifier: Bool {
        let lastWord: String = name.lowercased().split { !$0.isLetter }.last.map(String.init) ?? ""
        return Self.isKeyName(name) || (lastWord == "number" && name.count > lastWord.count) || (name.hasSuffix("ID") && name != name.uppercased())
            || ["code", "no", "zip", "zipcode", "postcode", "fips", "phone", "version", "sku", "isbn", "name", "title"]
                .contains(lastWord)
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
