import AgentRuntime
import AnalysisKit
import TextEncoding

/// The separator and the header of a file of separated values, detected from its first records.
struct SeparatedLayout {
    private static let sampledRecords: Int = 200
    /// In the order of preference: a comma also occurs inside numbers and text.
    private static let separators: [UInt8] = Array("\t;|,".utf8)

    let separator: UInt8
    /// A worksheet, whose rows end at their last value.
    let isSheet: Bool
    private(set) var names: [String] = []
    /// The line of the header, or of the first row if there is no header.
    private(set) var headerLine: Int = 1
    /// No row begins before this line.
    private(set) var firstRowLine: Int = 2
    private(set) var notes: [String] = []

    private struct Record {
        var line: Int
        var fields: [String]

        var filled: Int { fields.count { !$0.isEmpty } }
        var figures: Int { fields.count { $0.withBytes { NumberText.parse($0) != nil || DateText.parse($0) != nil } } }
    }

    init(head: [UInt8], format: DataFormat, interrupt: Interrupt) {
        isSheet = format == .xlsx
        let firstLine = head.prefix(16).prefix { $0 != "\n" && $0 != "\r" }.filter { $0 != "\"" }
        let isDeclared = !isSheet && firstLine.count >= 5 && firstLine.map(Ascii.lowercased).starts(with: "sep=".utf8)
        var candidates = Self.separators
        if isSheet {
            candidates = [UInt8(ascii: ",")]
        } else if isDeclared {
            candidates = [firstLine[4]]
        } else if format == .tsv, head.contains(Ascii.tab) {
            candidates = [Ascii.tab]
        }
        let samples = candidates.map { [isSheet] in ($0, Self.records(head, $0, isSheet: isSheet, interrupt)) }
        let scores = samples.map { Self.score($0.1) }
        let best = scores.max() ?? 0
        var (chosen, records) = samples[best > 0 ? scores.firstIndex(of: best) ?? 0 : samples.count - 1]
        if candidates.count > 1, Self.isOneNumberColumn(samples[1].1) { (chosen, records) = samples[1] }
        separator = chosen
        if isDeclared, !records.isEmpty { records.removeFirst() }
        readHeader(records)
    }

    /// Semicolons separate the fields where the comma is the decimal sign.
    var usualDecimal: DecimalSign? { separator == ";" ? .comma : separator == "," ? nil : .point }

    private mutating func readHeader(_ records: [Record]) {
        guard !records.isEmpty else { return }
        let titles = Self.titleCount(records)
        let header = records[titles]
        if titles > 0 {
            notes.append("The table begins on line \(header.line); the text above it was skipped.")
        }
        (names, headerLine) = (header.fields, header.line)
        if isSheet {
            let width = records[titles...].map(\.fields.count).max() ?? 0
            names += repeatElement("", count: width - names.count)
        }
        firstRowLine = header.line + 1
        let figures = header.figures
        if figures == 0, records.count > titles + 2, Self.areUnits(records[titles + 1], above: records[titles + 2]) {
            firstRowLine = records[titles + 1].line + 1
            notes.append("Line \(firstRowLine - 1) holds units and was not counted as a row.")
        }
        guard figures > 0 else { return }
        if figures == header.fields.count(where: { !$0.withBytes(ColumnProfiler.isMissing) })
            || Self.isRow(header, above: records[(titles + 1)...])
        {
            notes.append("The first line contains values, not names, so the columns were numbered.")
            names = names.indices.map { "column \($0 + 1)" }
            firstRowLine = header.line
        } else {
            notes.append("The first line was read as the names of the columns, though some of them look like values.")
        }
    }

    /// The records that are not empty. A syntax error ends the sample; it is reported when the rows are read.
    private static func records(_ head: [UInt8], _ separator: UInt8, isSheet: Bool, _ interrupt: Interrupt) -> [Record]
    {
        let window = ByteWindow(head, named: "", interrupt: interrupt)
        var reader = RecordReader(window, separator: separator, countsInnerLines: !isSheet)
        var records: [Record] = []
        while records.count < sampledRecords, (try? reader.next()) == true {
            guard reader.fields.contains(where: { !$0.withoutSpaces.isEmpty }) else { continue }
            records.append(Record(line: reader.line, fields: reader.fields.map { $0.withoutSpaces.text.trimmed }))
        }
        return records
    }

    /// The number of records with the usual number of fields; 0 if most have one field.
    private static func score(_ records: [Record]) -> Int {
        let widths = records.filter { !$0.fields[0].hasPrefix("#") || $0.line == 1 }.map(\.fields.count)
        let usual = mode(widths.filter { $0 > 1 })
        let matches = widths.count { $0 == usual }
        // In a single column, a separator occurs in some values but not in the header.
        return widths.first == 1 && 2 * widths.count(where: { $0 > 1 }) <= widths.count ? 0 : matches
    }

    /// A name above numbers with decimal commas, which would otherwise be split in two.
    private static func isOneNumberColumn(_ records: [Record]) -> Bool {
        guard records.count > 1, records.allSatisfy({ $0.fields.count == 1 }) else { return false }
        return !records[0].fields[0].utf8.contains(where: separators.contains) && records[0].figures == 0
            && records.dropFirst().allSatisfy { $0.figures == 1 } && records.contains { $0.fields[0].contains(",") }
    }

    /// The number of titles, comments and metadata lines above the header.
    private static func titleCount(_ records: [Record]) -> Int {
        let body = records.suffix(max(1, records.count / 2))
        let (width, filled) = (mode(body.map(\.fields.count)), mode(body.map(\.filled)))
        let comments = records.prefix { record in
            let first = record.fields[0]
            return first.hasPrefix("```")
                || (first.hasPrefix("#") && (record.fields.count != width || record.filled < filled))
        }.count
        guard comments < records.count else { return 0 }
        let titles = records[comments...].prefix { record in
            // `,value` is a header with an unnamed index column.
            let isLonely = record.filled == 1 && filled > 1 && (filled > 2 || !record.fields[0].isEmpty)
            return isLonely || 2 * record.filled < filled || (record.filled == 2 && record.fields.count < width - 1)
                || (record.filled == 2 && filled > 2 && record.fields[0].hasSuffix(":"))
        }.count
        let header = comments + titles
        guard header + 1 < records.count, records[header].figures < records[header].filled else { return comments }
        return header
    }

    /// Whether each text of a record occurs again below it, as a category does and a column's name does not.
    private static func isRow(_ record: Record, above rows: ArraySlice<Record>) -> Bool {
        record.fields.enumerated().allSatisfy { index, field in
            Record(line: 0, fields: [field]).figures == 1
                || rows.count { index < $0.fields.count && $0.fields[index] == field } > 1
        }
    }

    /// Short labels such as `kg` or `%` that stand only above numbers.
    private static func areUnits(_ record: Record, above row: Record) -> Bool {
        let labels = zip(record.fields, row.fields).filter { $0.0 != "-" && !$0.0.withBytes(ColumnProfiler.isMissing) }
        let fit = labels.allSatisfy { label, value in
            label.count <= 12 && value.withBytes { NumberText.parse($0) != nil }
        }
        let hasSymbol = labels.contains { $0.0.count <= 3 || !$0.0.allSatisfy(\.isLetter) }
        return fit && record.figures == 0 && hasSymbol && row.filled > 1
    }

    private static func mode(_ values: [Int]) -> Int {
        let counts = Dictionary(values.map { ($0, 1) }, uniquingKeysWith: +)
        return counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key ?? 0
    }
}
