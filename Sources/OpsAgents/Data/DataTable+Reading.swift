import AgentRuntime
import AnalysisKit
import JSON
import SwiftCSV
import TextEncoding

/// The forms in which data comes.
enum DataFormat: String, CaseIterable, Sendable {
    case csv, tsv, json, ndjson

    /// By the end of a name; nil where that says nothing.
    init?(path: String) {
        switch path.split(separator: ".").last?.lowercased() {
        case "csv": self = .csv
        case "tsv", "tab": self = .tsv
        case "json": self = .json
        case "ndjson", "jsonl": self = .ndjson
        default: return nil
        }
    }

    /// By the brackets around a text: no table of separated values stands in such.
    init(text: String) {
        let text = text.trimmed
        switch (text.first, text.last) {
        case ("[", "]"): self = .json
        case ("{", "}"): self = .ndjson
        default: self = .csv
        }
    }
}

extension DataTable {
    /// - Throws: `unreadable` with what is wrong and, where that is known, the line; also for data without a row.
    static func read(
        _ bytes: [UInt8], as format: DataFormat, named name: String, limits: Limits
    ) throws(AgentError) -> DataTable {
        let text = try DataEncoding.utf8(bytes, named: name)
        let table =
            switch format {
            case .csv: try separated(text, by: nil, named: name, limits: limits)
            case .tsv: try separated(text, by: .tab, named: name, limits: limits)
            case .json: try objects(inArray: text, named: name, limits: limits)
            case .ndjson: try objects(inLines: text, named: name, limits: limits)
            }
        guard table.lines.isEmpty else { return table }
        if let first = table.unread.first {
            throw .unreadable(path: name, reason: "contains no JSON object; line \(first.line) is \(first.text)")
        }
        let names = table.columns.map(\.name).joined(separator: ", ")
        throw .unreadable(path: name, reason: names.isEmpty ? "is empty" : "has a header and no rows: \(names)")
    }

    // MARK: Separated values

    /// - Parameter delimiter: nil to tell it from the first line.
    private static func separated(
        _ bytes: [UInt8], by delimiter: CSVDelimiter?, named name: String, limits: Limits
    ) throws(AgentError) -> DataTable {
        let delimiter = delimiter ?? .guessed(string: String(decoding: bytes, as: UTF8.self))
        let separator = delimiter.rawValue.asciiValue ?? UInt8(ascii: ",")
        let text = String(decoding: SeparatedText.withInnerMarksDoubled(bytes, delimiter: separator), as: UTF8.self)
        var header: [String] = []
        var (rows, lines, uneven): ([[String?]], [Int], [(line: Int, fields: Int)]) = ([], [], [])
        var notes = String(validating: bytes, as: UTF8.self) == nil ? [foreignText] : []
        var line = 1
        var omitted = 0
        func take(_ fields: [String]) {
            defer { line += 1 + fields.reduce(0) { $0 + $1.utf8.count { $0 == Ascii.newline } } }
            // A line with nothing on it is no row.
            if fields.allSatisfy({ $0.isEmpty }), fields.count == 1 { return }
            if header.isEmpty {
                header = fields.map(\.trimmed)
                let names = header.compactMap(DataText.value)
                let figures = names.count(where: isFigure)
                if figures > 0 { notes.append(figures == names.count ? headless : doubtfulHeader) }
                guard figures > 0, figures == names.count else { return }
                header = header.indices.map { "column \($0 + 1)" }
            }
            guard rows.count < limits.ops.dataRows else {
                omitted += 1
                return
            }
            if fields.count != header.count { uneven.append((line, fields.count)) }
            rows.append(header.indices.map { $0 < fields.count ? DataText.value(fields[$0]) : nil })
            lines.append(line)
        }
        do {
            // A limit of none: the rows are taken one by one.
            let file = try EnumeratedCSV(string: text, delimiter: delimiter, loadColumns: false, rowLimit: 0)
            try file.enumerateAsArray(startAt: 0, rowLimit: nil) { take($0) }
        } catch {
            // The parser has no other complaint, and its words are for programmers.
            throw .unreadable(
                path: name, reason: "line \(line) is not valid CSV: unexpected text after a quoted field")
        }
        guard header.count <= limits.ops.dataColumns else {
            throw .unreadable(path: name, reason: "has more than \(limits.ops.dataColumns) columns")
        }
        // Semicolons stand between the fields where the comma is taken: in numbers.
        let usualDecimal: DecimalSign?
        switch delimiter {
        case .semicolon: usualDecimal = .comma
        case .tab: usualDecimal = .point
        case .comma, .character: usualDecimal = nil
        }
        return DataTable(
            name: name, columns: header, rows: rows, lines: lines, uneven: uneven, omittedRows: omitted, notes: notes,
            usualDecimal: usualDecimal)
    }

    private static let foreignText =
        "The text is not in UTF-8: characters that could not be read are shown as \u{FFFD}."
    private static let headless = "The first line contains values, not names, so the columns were numbered."
    private static let doubtfulHeader =
        "The first line was read as the names of the columns, though some of them look like values."

    /// A number or a moment: columns are seldom called so.
    private static func isFigure(_ field: String) -> Bool {
        DataText.number(field) != nil || DataText.number(field, decimal: .comma) != nil || DataText.moment(field) != nil
    }

    // MARK: JSON

    private static func objects(
        inArray bytes: [UInt8], named name: String, limits: Limits
    ) throws(AgentError) -> DataTable {
        guard let value = try? AgentJSON.decode(JSONValue.self, from: bytes) else {
            throw .unreadable(path: name, reason: "is not valid JSON")
        }
        guard let elements = value.arrayValue else {
            throw .unreadable(path: name, reason: "must be an array of objects")
        }
        return try table(of: elements, lines: elementLines(bytes), named: name, limits: limits)
    }

    private static func objects(
        inLines bytes: [UInt8], named name: String, limits: Limits
    ) throws(AgentError) -> DataTable {
        var (elements, lines): ([JSONValue], [Int]) = ([], [])
        for (place, line) in bytes.split(separator: Ascii.newline, omittingEmptySubsequences: false).enumerated()
        where !line.allSatisfy(Ascii.isSpace) {
            // What is no JSON is no row, as a text would be.
            let text = String(decoding: line.prefix(limits.evidenceTextBytes), as: UTF8.self)
            elements.append((try? AgentJSON.decode(JSONValue.self, from: line)) ?? .string(text))
            lines.append(place + 1)
        }
        return try table(of: elements, lines: lines, named: name, limits: limits)
    }

    private static func table(
        of elements: [JSONValue], lines: [Int], named name: String, limits: Limits
    ) throws(AgentError) -> DataTable {
        let kept = elements.prefix(limits.ops.dataRows)
        var (rows, rowLines, unread): ([[String: String]], [Int], [(line: Int, text: String)]) = ([], [], [])
        var names: Set<String> = []
        for (element, line) in zip(kept, lines) {
            guard let object = element.objectValue else {
                let json = (try? AgentJSON.encode(element)) ?? []
                let text = element.stringValue ?? String(decoding: json, as: UTF8.self)
                unread.append((line, SecretScanner.masked(text).shortened(toBytes: limits.evidenceTextBytes / 2)))
                continue
            }
            var row: [String: String] = [:]
            for (key, value) in object { add(value, at: key, to: &row) }
            names.formUnion(row.keys)
            guard names.count <= limits.ops.dataColumns else {
                throw .unreadable(path: name, reason: "has more than \(limits.ops.dataColumns) columns")
            }
            rows.append(row)
            rowLines.append(line)
        }
        let columns = names.sorted()
        return DataTable(
            name: name, columns: columns, rows: rows.map { row in columns.map { row[$0] } },
            lines: rowLines, unread: unread, omittedRows: elements.count - kept.count)
    }

    /// The members of an object inside a row are columns of their own: `address.city`.
    private static func add(_ value: JSONValue, at name: String, to row: inout [String: String]) {
        switch value {
        case .null: break
        case .string(let text): row[name] = DataText.value(text)
        case .bool(let flag): row[name] = flag ? "true" : "false"
        case .integer(let number): row[name] = String(number)
        case .number(let number): row[name] = String(number)
        case .array: row[name] = (try? AgentJSON.encode(value)).map { String(decoding: $0, as: UTF8.self) }
        case .object(let object):
            for member in object.members { add(member.value, at: "\(name).\(member.name)", to: &row) }
        }
    }

    /// On which line each element of the outermost array begins. The text is known to be valid JSON.
    private static func elementLines(_ bytes: [UInt8]) -> [Int] {
        var lines: [Int] = []
        var (line, depth) = (1, 0)
        var (isInString, isEscaped, isBetween) = (false, false, true)
        for byte in bytes {
            if byte == Ascii.newline { line += 1 }
            if isInString {
                if byte == Ascii.quote, !isEscaped { isInString = false }
                isEscaped = byte == Ascii.backslash && !isEscaped
                continue
            }
            if depth == 1, isBetween, !Ascii.isSpace(byte), byte != Ascii.closeBracket {
                lines.append(line)
                isBetween = false
            }
            switch byte {
            case Ascii.quote: isInString = true
            case Ascii.openBracket, Ascii.openBrace: depth += 1
            case Ascii.closeBracket, Ascii.closeBrace: depth -= 1
            case 44 where depth == 1: isBetween = true
            default: break
            }
        }
        return lines
    }
}
