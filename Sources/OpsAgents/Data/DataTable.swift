import AnalysisKit

/// The rows of a data file under their columns.
struct DataTable: Sendable {
    /// As a task's `target` would name it.
    let name: String
    let columns: [DataColumn]
    /// The line on which each row begins, from 1.
    let lines: [Int]
    /// Rows with more or fewer fields than there are columns: their lines and numbers of fields.
    let uneven: [(line: Int, fields: Int)]
    /// What stands where an object of JSON should: lines, and the beginnings of their texts.
    let unread: [(line: Int, text: String)]
    /// Rows beyond the limit, which were not kept.
    let omittedRows: Int
    /// What a reader must know of how this was read.
    let notes: [String]

    /// A row of `rows` holds a value for each of `names`; what is missing is nil.
    /// - Parameter usualDecimal: see `NumberNotation.ofColumns`; nil where a comma can only stand between thousands.
    init(
        name: String, columns names: [String], rows: [[String?]], lines: [Int], uneven: [(line: Int, fields: Int)] = [],
        unread: [(line: Int, text: String)] = [], omittedRows: Int = 0, notes: [String] = [],
        usualDecimal: DecimalSign? = nil
    ) {
        self.name = name
        self.lines = lines
        self.uneven = uneven
        self.unread = unread
        self.notes = notes
        self.omittedRows = omittedRows
        let texts = names.indices.map { place in rows.map { $0[place] } }
        let notations = usualDecimal.map { NumberNotation.ofColumns(texts, usual: $0) }
        columns = names.indices.map { place in
            DataColumn(name: names[place], texts: texts[place], notation: notations?[place] ?? NumberNotation())
        }
    }

    /// Those that hold numbers, and enough of them to say something about.
    func numeric(atLeast count: Int = 1) -> [DataColumn] {
        columns.filter { $0.kind == .number && $0.present.count >= count }
    }

    /// - Parameter field: of the arguments, for the refusal.
    func column(_ name: String, for field: String) throws(AgentError) -> DataColumn {
        if let column = columns.first(where: { $0.name == name }) { return column }
        let known = columns.prefix(20).map(\.name).joined(separator: ", ")
        throw .invalidInput([
            FieldError(field: "parameters.\(field)", message: "no column '\(name)'; the columns are \(known)")
        ])
    }

    /// A finding about one value, with the row that it was read from.
    func finding(_ rule: Rule, row: Int, evidence: String, limits: Limits) -> Finding {
        finding(rule, line: lines[row], evidence: evidence, limits: limits)
    }

    func finding(_ rule: Rule, line: Int, evidence: String, limits: Limits) -> Finding {
        Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: Location(path: name, line: line),
            evidence: evidence.shortened(toBytes: limits.evidenceTextBytes), remediation: rule.remediation, cwe: nil)
    }
}

/// One column, with its values as they were written and, where most are numbers or moments, as numbers.
struct DataColumn: Sendable {
    enum Kind: String, Sendable {
        case number, date, boolean, text, empty
    }

    let name: String
    let kind: Kind
    /// Nil where a value is missing.
    let texts: [String?]
    /// Of numbers, and of dates as seconds since 1970; nil where missing or of another kind. Empty for the other kinds.
    let numbers: [Double?]
    /// The numbers that there are, ascending.
    let present: [Double]
    /// What a reader must know to judge the numbers.
    let note: String?

    /// A column is of the kind that so many of its values have; the others are strays.
    private static let share = 0.9

    init(name: String, texts: [String?], notation: NumberNotation) {
        self.name = name
        self.texts = texts
        let given = texts.lazy.compactMap(\.self)
        let count = given.count
        func converted(_ read: (String) -> Double?) -> [Double?]? {
            // Most columns of text show what they are in their first values.
            guard given.prefix(20).contains(where: { read($0) != nil }) else { return nil }
            let values = texts.map { $0.flatMap(read) }
            return Double(values.count { $0 != nil }) >= Self.share * Double(count) ? values : nil
        }
        if count == 0 {
            (kind, numbers) = (.empty, [])
        } else if let values = converted({ DataText.number($0, decimal: notation.decimal) }) {
            (kind, numbers) = (.number, values)
        } else if let values = converted(DataText.moment) {
            (kind, numbers) = (.date, values)
        } else if given.allSatisfy({ ["true", "false", "yes", "no"].contains($0.lowercased()) }) {
            (kind, numbers) = (.boolean, [])
        } else {
            (kind, numbers) = (.text, [])
        }
        present = numbers.compactMap(\.self).sorted()
        note = kind == .number ? notation.note(on: name) : nil
    }

    var missing: Int { texts.count { $0 == nil } }

    /// Rows whose value is there and not of the column's kind.
    var strays: [Int] {
        numbers.indices.filter { numbers[$0] == nil && texts[$0] != nil }
    }

    /// A value of this column as people read it.
    func shown(_ value: Double) -> String {
        kind == .date ? Day.text(Int64(value)) : Significant.text(value)
    }
}
