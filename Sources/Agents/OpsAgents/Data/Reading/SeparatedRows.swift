import AgentRuntime
import AnalysisKit

/// Reads the rows of separated values or of a worksheet, without the totals and footnotes below them.
struct SeparatedRows: RowSource {
    /// A copy of a record that is only a row if an ordinary row follows it.
    private struct HeldRecord {
        var line: Int
        var fields: [[UInt8]]
        var isFootnote: Bool

        func withFields<Value>(_ body: ([Bytes]) -> Value) -> Value {
            Array(fields.joined()).withUnsafeBufferPointer { bytes in
                var end = 0
                return body(
                    fields.map { field in
                        end += field.count
                        return bytes.part(end - field.count, end)
                    })
            }
        }
    }

    private static let heldRecords: Int = 20
    private static let totalLabels: Set<String> = [
        "total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "totaal", "totale", "somme", "suma",
    ]

    let layout: SeparatedLayout

    var usualDecimal: DecimalSign? { layout.usualDecimal }

    @_optimize(speed)
    func read(_ window: ByteWindow, into profiler: inout TableProfiler) throws(AgentError) {
        for name in layout.names { try profiler.addColumn(SecretScanner.masked(name).shortened(toBytes: 200)) }
        profiler.table.headerLine = layout.headerLine
        profiler.table.notes = layout.notes
        let named = (layout.names.lastIndex { !$0.isEmpty } ?? 0) + 1
        var reader = RecordReader(window, separator: layout.separator, countsInnerLines: !layout.isSheet)
        var held: [HeldRecord] = []
        var followsGap = false
        while try reader.next() {
            guard reader.line >= layout.firstRowLine else { continue }
            var first = 0
            while first < reader.fields.count, reader.fields[first].withoutSpaces.isEmpty { first &+= 1 }
            guard first < reader.fields.count else {
                followsGap = true
                continue
            }
            let label = reader.fields[first].withoutSpaces
            let isFootnote =
                profiler.rows > 0 && Self.isEmpty(reader.fields, from: first &+ 1)
                && isFootnote(label, fields: reader.fields.count, isApart: followsGap || !held.isEmpty)
            followsGap = false
            let mayEndTable = isFootnote || (profiler.rows > 1 && mayBeTotals(label, at: first, profiler))
            if !held.isEmpty, !isFootnote || held.count == Self.heldRecords {
                for record in held { record.withFields { add($0, line: record.line, named: named, to: &profiler) } }
                held = []
            }
            if mayEndTable {
                let fields = reader.fields.map { Array($0.withoutSpaces) }
                held.append(HeldRecord(line: reader.line, fields: fields, isFootnote: isFootnote))
            } else {
                add(reader.fields, line: reader.line, named: named, to: &profiler)
            }
        }
        if let last = held.first, !last.isFootnote {
            if last.withFields({ areTotals($0, profiler) }) {
                profiler.table.notes.append("Line \(last.line) holds totals and was not counted as a row.")
            } else {
                last.withFields { add($0, line: last.line, named: named, to: &profiler) }
            }
        }
        if let footnote = held.first(where: \.isFootnote) {
            profiler.table.notes.append("The text below the table, from line \(footnote.line), was skipped.")
        }
    }

    @inline(__always)
    private func add(_ fields: [Bytes], line: Int, named: Int, to profiler: inout TableProfiler) {
        let width = profiler.columns.count
        if fields.count > width ? !Self.isEmpty(fields, from: width) : fields.count < named && !layout.isSheet {
            profiler.table.uneven.add((line, fields.count))
        }
        profiler.add(fields, line: line)
    }

    @inline(__always)
    private static func isEmpty(_ fields: [Bytes], from start: Int) -> Bool {
        var index = start
        while index < fields.count, fields[index].withoutSpaces.isEmpty { index &+= 1 }
        return index >= fields.count
    }

    /// - Parameter text: the only value of its record.
    private func isFootnote(_ text: Bytes, fields: Int, isApart: Bool) -> Bool {
        if text.has("```") { return true }
        guard layout.names.count > 1, text.contains(where: Ascii.isLetter) else { return false }
        let isProse = text.count { $0 == " " } >= 2 || text[0] == "#" || text[0] == "*" || text[0] == "("
        return isApart || (isProse && fields == 1 && !layout.isSheet) || text.has("Source:") || text.has("Note:")
    }

    /// - Parameter label: the record's first value, in the column `index`.
    @inline(__always)
    private func mayBeTotals(_ label: Bytes, at index: Int, _ profiler: TableProfiler) -> Bool {
        if index > 0, profiler.columns.first?.present == profiler.rows { return true }
        guard label.count >= 3, label.count <= 13 else { return false }
        let (first, second) = (label[0] | 32, label[1] | 32)
        let mayMatch =
            (first == "t" && second == "o") || (first == "s" && (second == "u" || second == "o"))
            || (first == "g" && (second == "r" || second == "e"))
        return mayMatch && Self.isTotalLabel(label)
    }

    private static func isTotalLabel(_ text: Bytes) -> Bool {
        totalLabels.contains(String(decoding: text.prefix { $0 != ":" }.map(Ascii.lowercased), as: UTF8.self))
    }

    /// A row with a label needs one matching sum or no other text. A row without a label needs both.
    private func areTotals(_ fields: [Bytes], _ profiler: TableProfiler) -> Bool {
        var (labels, sums, texts) = (0, 0, 0)
        for (field, column) in zip(fields, profiler.columns) where !field.isEmpty {
            if Self.isTotalLabel(field) {
                labels += 1
            } else if let readings = NumberText.parse(field)?.readings {
                let value = column.plan.usesSecondReading ? readings.second : readings.first
                if column.sum != 0, abs(value - column.sum) <= 0.001 * abs(column.sum) { sums += 1 }
            } else {
                texts += 1
            }
        }
        if labels == 0 { return sums > 0 && texts == 0 && profiler.rows > 3 }
        return sums > 0 || (texts == 0 && profiler.columns.contains { $0.plan.kind == .number })
    }
}
