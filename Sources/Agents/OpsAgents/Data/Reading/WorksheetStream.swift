import AgentRuntime
import AnalysisKit

/// A worksheet as comma-separated text with one record for each row, so that it is read like a CSV export.
final class WorksheetStream: ByteStream {
    private enum CellType { case number, shared, boolean, text }

    private static let maximumRows: Int = 1 << 20
    private static let maximumColumns: Int = 1 << 14

    private let workbook: Workbook
    private let name: String
    private var parser: XMLPart?
    private var output: [UInt8] = []
    private var delivered: Int = 0
    /// The position that the output has reached, from 1 and from 0.
    private var (row, writtenColumn): (Int, Int) = (1, 0)
    private var column: Int = -1
    private var type: CellType = .number
    private var style: Workbook.CellStyle = .number
    private var value: [UInt8] = []
    private var isInValue: Bool = false

    init(_ workbook: Workbook, part: String) throws(AgentError) {
        let window = try workbook.open(part)
        self.workbook = workbook
        name = window.name
        parser = try XMLPart(window) { [unowned self] in handle($0) }
    }

    func read(into buffer: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int {
        if delivered == output.count {
            output.removeAll(keepingCapacity: true)
            delivered = 0
            while output.isEmpty, try parser?.advance(by: 4_096) == true {
                guard max(value.count, output.count) < ByteWindow.recordBytes else {
                    throw .unreadable(
                        path: name, reason: "row \(row) is longer than \(ByteWindow.recordBytes >> 20) MiB")
                }
            }
        }
        let copied = min(count, output.count - delivered)
        _ = UnsafeMutableBufferPointer(start: buffer, count: copied).update(
            fromContentsOf: output[delivered..<delivered + copied])
        delivered += copied
        return copied
    }

    private func handle(_ event: XMLPart.Event) {
        switch event {
        case .begin(let name, let attributes):
            isInValue = name.equals("v") || name.equals("t")
            if name.equals("c") {
                beginCell(attributes)
            } else if name.equals("row") {
                let number = min(attributes["r"].map(Self.integer) ?? row, Self.maximumRows)
                output += repeatElement(Ascii.newline, count: max(0, number - row))
                (row, column, writtenColumn) = (max(row, number), -1, 0)
            }
        case .text(let text):
            if isInValue { value += text }
        case .end(let name):
            isInValue = false
            if name.equals("c"), !value.isEmpty, output.count < ByteWindow.recordBytes {
                output += repeatElement(UInt8(ascii: ","), count: column - writtenColumn)
                writtenColumn = column
                value.withUnsafeBufferPointer(write)
            } else if name.equals("row") {
                output.append(Ascii.newline)
                row += 1
            }
        }
    }

    private func beginCell(_ attributes: XMLPart.Attributes) {
        let letters = (attributes["r"] ?? .none).prefix(3).prefix(while: Ascii.isLetter)
        column = min(max(column + 1, letters.reduce(0) { $0 * 26 + Int($1 & 31) } - 1), Self.maximumColumns)
        let written = attributes["t"] ?? .none
        type =
            written.isEmpty || written.equals("n")
            ? .number : written.equals("s") ? .shared : written.equals("b") ? .boolean : .text
        let index = attributes["s"].map(Self.integer) ?? 0
        style = index < workbook.styles.count ? workbook.styles[index] : .number
        value.removeAll(keepingCapacity: true)
    }

    private func write(_ value: Bytes) {
        switch type {
        case .shared: workbook.string(Self.integer(value)).withUnsafeBufferPointer(writeQuoted)
        case .text: writeQuoted(value)
        case .boolean: output += (value.equals("0") ? "FALSE" : "TRUE").utf8
        case .number:
            if let text = formatted(value) { output += text.utf8 } else { writeQuoted(value) }
        }
    }

    /// Nil if the stored number is what the cell shows.
    private func formatted(_ value: Bytes) -> String? {
        func seconds() -> Int64? {
            guard let days = NumberText.parse(value)?.readings.first, (0..<3e6).contains(days) else { return nil }
            return Int64((days * 86_400).rounded())
        }
        func clock(_ seconds: Int64) -> String {
            [seconds / 3_600, seconds / 60 % 60, seconds % 60].map { $0 < 10 ? "0\($0)" : "\($0)" }.joined(
                separator: ":")
        }
        switch style {
        case .number: return nil
        case .percent: return NumberText.parse(value).map { "\(Significant.rounded(100 * $0.readings.first, 10))%" }
        case .padded(let digits):
            guard value.count < digits, value.allSatisfy(Ascii.isDigit) else { return nil }
            return String(repeating: "0", count: digits - value.count) + value.text
        case .time: return seconds().map(clock)
        case .date:
            return seconds().map { seconds in
                let day = Day.text(seconds - Int64(workbook.epochDay) * 86_400)
                return seconds % 86_400 == 0 ? day : "\(day) \(clock(seconds % 86_400))"
            }
        }
    }

    private func writeQuoted(_ text: Bytes) {
        output.append(Ascii.quote)
        var start = 0
        while let quote = text.position(of: Ascii.quote, from: start) {
            output += text.part(start, quote + 1)
            output.append(Ascii.quote)
            start = quote + 1
        }
        output += text.part(from: start)
        output.append(Ascii.quote)
    }

    private static func integer(_ text: Bytes) -> Int {
        text.prefix(10).prefix(while: Ascii.isDigit).reduce(0) { $0 * 10 + Int($1 - 48) }
    }
}
