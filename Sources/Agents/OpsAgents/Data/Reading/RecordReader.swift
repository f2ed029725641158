import AgentRuntime
import AnalysisKit

/// Splits separated values into records (RFC 4180), with any line ending and with spaces around quoted fields.
struct RecordReader {
    /// The fields of the current record. They are valid until the next call of `next`.
    private(set) var fields: [Bytes] = []
    /// The line on which the current record begins, from 1.
    private(set) var line: Int = 0

    private let window: ByteWindow
    private let separator: UInt8
    /// In a spreadsheet, a line break inside a cell does not begin a row.
    private let countsInnerLines: Bool
    private var nextLine: Int = 1
    /// The fields of the current record that contain doubled quotes.
    private var escaped: [Int] = []
    private var unread: Bytes
    private var isAtEnd: Bool

    init(_ window: ByteWindow, separator: UInt8, countsInnerLines: Bool = true) {
        self.window = window
        self.separator = separator
        self.countsInnerLines = countsInnerLines
        (unread, isAtEnd) = (Bytes(window.bytes), window.isAtEnd)
    }

    /// Returns false after the last record.
    @_optimize(speed)
    mutating func next() throws(AgentError) -> Bool {
        while true {
            if unread.count > 0, try parse() { break }
            guard !isAtEnd else { return false }
            window.consume(window.bytes.count - unread.count)
            try window.refill()
            (unread, isAtEnd) = (Bytes(window.bytes), window.isAtEnd)
        }
        if !escaped.isEmpty {
            for index in escaped { fields[index] = Self.undoubleQuotesInPlace(fields[index]) }
        }
        return true
    }

    /// Returns false if the record continues beyond `unread`.
    @_optimize(speed)
    private mutating func parse() throws(AgentError) -> Bool {
        let (text, separator) = (unread, separator)
        var (index, count, innerLines) = (0, 0, 0)
        if !escaped.isEmpty { escaped = [] }
        while true {
            var (start, end) = (index, -1)
            while text.at(index) == " " { index &+= 1 }
            if text.at(index) == "\"" {
                let (opening, linesBefore) = (index, innerLines)
                var hasEscapes = false
                index &+= 1
                while index < text.count {
                    index = text.position(ofAny: 34, 10, 10, from: index)
                    guard index < text.count else { break }
                    let byte = text[index]
                    if byte == "\"" {
                        guard text.at(index &+ 1) == "\"" else { break }
                        hasEscapes = true
                        index &+= 1
                    } else if byte == "\n" {
                        innerLines &+= 1
                    }
                    index &+= 1
                }
                let closing = index
                index &+= 1
                while text.at(index) == " " { index &+= 1 }
                if index >= text.count, !isAtEnd { return false }
                if closing < text.count, index >= text.count || Self.ends(text[index], separator) {
                    (start, end) = (opening &+ 1, closing)
                    if hasEscapes { escaped.append(count) }
                } else if separator == Ascii.tab {
                    // Tab-separated files often have no quoting.
                    (index, innerLines) = (opening, linesBefore)
                } else {
                    let fault = closing < text.count ? "unexpected text after a quoted field" : "a quote is not closed"
                    throw .unreadable(path: window.name, reason: "line \(nextLine) is not valid CSV: \(fault)")
                }
            }
            if end < 0 {
                index = text.position(ofAny: separator, 10, 13, from: index)
                end = index
            }
            if count < fields.count {
                fields[count] = text.part(start, end)
            } else {
                fields.append(text.part(start, end))
            }
            count &+= 1
            guard index < text.count, text[index] == separator else { break }
            index &+= 1
        }
        // A carriage return at the end of the buffer may be followed by a line feed.
        if index &+ 1 >= text.count, !isAtEnd { return false }
        if text.at(index) == "\r", text.at(index &+ 1) == "\n" { index &+= 1 }
        if count < fields.count { fields.removeLast(fields.count - count) }
        unread = text.part(from: min(index &+ 1, text.count))
        line = nextLine
        nextLine &+= countsInnerLines ? innerLines &+ 1 : 1
        return true
    }

    @inline(__always)
    private static func ends(_ byte: UInt8, _ separator: UInt8) -> Bool {
        byte == separator || (byte <= 13 && (byte == "\n" || byte == "\r"))
    }

    private static func undoubleQuotesInPlace(_ text: Bytes) -> Bytes {
        let output = UnsafeMutableBufferPointer(mutating: text)
        var (read, written) = (0, 0)
        while read < text.count {
            output[written] = text[read]
            read += text[read] == "\"" ? 2 : 1
            written += 1
        }
        return text.part(0, written)
    }
}
