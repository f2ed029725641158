import AgentRuntime
import AnalysisKit

enum DataFormat: String, CaseIterable, Sendable {
    case csv, tsv, json, ndjson, xlsx

    /// By the file extension, ignoring `.gz`; nil if it names no format.
    init?(path: String) {
        var parts = path.lowercased().split(separator: ".")
        if parts.last == "gz" { parts.removeLast() }
        switch parts.last {
        case "csv": self = .csv
        case "tsv", "tab": self = .tsv
        case "json", "geojson": self = .json
        case "ndjson", "jsonl": self = .ndjson
        case "xlsx", "xlsm": self = .xlsx
        default: return nil
        }
    }

    /// By the first bytes. `[a],b` is a header, not an array.
    init(head: Bytes) {
        let start = JSONRows.documentStart(head)
        let second = head.at(JSONFlattener.skipSpaces(head, start + 1))
        if head.at(start) == "{", second == "\"" || second == "}" {
            self = .json
        } else if head.at(start) == "[", second == "{" || head.withoutSpaces.last == Ascii.closeBracket {
            self = .json
        } else {
            self = .csv
        }
    }
}

/// A way to turn the text of a file into rows.
protocol RowSource {
    /// See `Conventions.usualDecimal`.
    var usualDecimal: DecimalSign? { get }

    func read(_ window: ByteWindow, into profiler: inout TableProfiler) throws(AgentError)
}

/// Profiles the tables of one file.
///
/// The first rows suggest each column's kind and notation. One pass over the file then collects the statistics. A second
/// pass is needed only if later rows contradict the suggestion, for example with the first day above 12.
struct TableReader {
    private static let headBytes: Int = 256 * 1024

    /// Nil to detect it.
    var format: DataFormat?
    var conventions = Conventions()
    /// See `TableProfiler.finish`.
    var sampleValues: Int
    let limits: Limits
    let interrupt: Interrupt

    /// - Parameter isTarget: if false, a JSON document that is not mainly rows is skipped instead of refused.
    /// - Throws: `unreadable`, with the cause and the line.
    func tables(in file: InputFile, isTarget: Bool) throws(AgentError) -> [DataTable] {
        guard file.size <= limits.dataBytes else { throw .tooLarge(file.path, limit: limits.dataBytes) }
        let window = try file.text()
        let head = try window.peek(Self.headBytes)
        if head.starts(with: [0x50, 0x4B, 3, 4]) { return try worksheets(of: file) }
        if head.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) {
            throw .unreadable(path: file.path, reason: "is an .xls or an encrypted workbook: save it as .xlsx or CSV")
        }
        guard !head.withUnsafeBufferPointer(\.isBinary) else {
            throw .unreadable(
                path: file.path, reason: "is not text, or its encoding cannot be detected: save it as UTF-8")
        }
        let named = format ?? DataFormat(path: file.path)
        guard named != .xlsx else { throw .unreadable(path: file.path, reason: "is not an xlsx workbook") }
        let source: any RowSource
        switch named ?? head.withUnsafeBufferPointer(DataFormat.init) {
        case .csv, .tsv, .xlsx:
            source = SeparatedRows(layout: SeparatedLayout(head: head, format: named ?? .csv, interrupt: interrupt))
        case .ndjson:
            let array = head.withUnsafeBufferPointer { DataFormat(head: $0) == .json ? JSONRows.rowArray(in: $0) : nil }
            source = JSONRows(array: array?.path == "" ? array : nil, limits: limits)
        case .json:
            let hasLines = head.withUnsafeBufferPointer(JSONRows.hasObjectLines)
            let array = hasLines ? nil : head.withUnsafeBufferPointer(JSONRows.rowArray)
            if !hasLines, !isTarget, 2 * (array?.bytes ?? 0) <= head.count { return [] }
            guard hasLines || array != nil || named == nil || head.allSatisfy(Ascii.isSpace) else {
                let reason = head.withUnsafeBufferPointer {
                    JSONRows.reasonForNoRows(in: $0, isComplete: $0.count < Self.headBytes)
                }
                throw .unreadable(path: file.path, reason: reason)
            }
            source = JSONRows(array: array, limits: limits)
        }
        var table = try profile(source, named: file.path, head: head, window: window, reopen: file.text)
        if table.rows == 0, !isTarget, source is JSONRows { return [] }
        // The head may end inside a character.
        let complete = head.count < Self.headBytes ? head[...] : head[..<(head.lastIndex { $0 < 128 } ?? 0)]
        if String(validating: complete, as: UTF8.self) == nil {
            table.notes.insert("The text is not in UTF-8 and was read as Windows-1252.", at: 0)
        }
        try requireRows(table)
        return [table]
    }

    /// Sheets with one column are usually notes; they count only in a workbook that has no other table.
    private func worksheets(of file: InputFile) throws(AgentError) -> [DataTable] {
        let workbook = try Workbook(file, limits: limits)
        var reader = self
        reader.sampleValues /= max(1, workbook.sheets.count)
        var sheets: [(name: String, table: DataTable)] = []
        for sheet in workbook.sheets.prefix(limits.ops.dataTables) {
            func open() throws(AgentError) -> ByteWindow {
                let stream = try WorksheetStream(workbook, part: sheet.part)
                return ByteWindow(stream, named: file.path, limit: limits.dataBytes, interrupt: interrupt)
            }
            let window = try open()
            let head = try window.peek(Self.headBytes)
            let source = SeparatedRows(layout: SeparatedLayout(head: head, format: .xlsx, interrupt: interrupt))
            sheets.append(
                (sheet.name, try reader.profile(source, named: file.path, head: head, window: window, reopen: open)))
        }
        var tables = sheets.filter { $0.table.rows > 0 && $0.table.columns.count > 1 }
        if tables.isEmpty { tables = sheets.filter { $0.table.rows > 0 } }
        guard !tables.isEmpty else {
            try requireRows(sheets.first?.table ?? DataTable(name: file.path))
            return []
        }
        let skipped = workbook.sheets.map(\.name).filter { name in !tables.contains { $0.name == name } }
        if !skipped.isEmpty {
            tables[0].table.notes.append(
                "Sheets that were not analysed: \(skipped.prefix(10).joined(separator: ", ")).")
        }
        return tables.map { name, table in
            var table = table
            if tables.count > 1 { table.name += "#\(name)" }
            return table
        }
    }

    private func profile(
        _ source: any RowSource, named name: String, head: [UInt8], window: ByteWindow,
        reopen: () throws(AgentError) -> ByteWindow
    ) throws(AgentError) -> DataTable {
        var conventions = conventions
        conventions.usualDecimal = source.usualDecimal
        var profiler = TableProfiler(name: name, plans: [], limits: limits.ops)
        // The head may end inside a record. A real syntax error is reported by the full pass.
        try? source.read(ByteWindow(head, named: name, interrupt: interrupt), into: &profiler)
        var plans = ColumnPlan.plans(for: profiler.columns.map(\.votes), conventions)
        var input = window
        // A corrected plan can change whether the last row counts as totals, and so the votes once more.
        for pass in 1...3 {
            profiler = TableProfiler(name: name, plans: plans.map(\.plan), limits: limits.ops)
            try source.read(input, into: &profiler)
            plans = ColumnPlan.plans(for: profiler.columns.map(\.votes), conventions)
            if profiler.agrees(with: plans.map(\.plan)) { break }
            if pass < 3 { input = try reopen() } else { plans = profiler.columns.map { ($0.plan, nil) } }
        }
        var table = try profiler.finish(plans, sampleValues: sampleValues, interrupt: interrupt)
        table.bytes = input.bytesRead
        if !table.hasOrderedColumns { table.columns.sort { $0.name < $1.name } }
        return table
    }

    private func requireRows(_ table: DataTable) throws(AgentError) {
        guard table.rows == 0 else { return }
        if let first = table.unread.items.first {
            throw .unreadable(path: table.name, reason: "contains no JSON object; line \(first.line) is \(first.text)")
        }
        let names = table.columns.map(\.name).joined(separator: ", ").shortened(toBytes: 200)
        throw .unreadable(path: table.name, reason: names.isEmpty ? "is empty" : "has a header and no rows: \(names)")
    }
}
