import AnalysisKit

/// The position and cause of a syntax error. The row readers only detect errors, and use this to explain them.
struct JSONSyntaxFault {
    enum Expectation: String {
        case value = "a value"
        case key = "a key in double quotes"
        case colon = "a colon"
        case separator = "a comma or a closing bracket"
    }

    let offset: Int
    let cause: String

    init(in text: Bytes, at offset: Int, expected: Expectation) {
        self.offset = min(offset, text.count)
        let byte = text.at(offset)
        if offset >= text.count {
            cause = "the text ends before the document is complete"
        } else if Self.isComment(text, at: offset) {
            cause = "comments are not allowed inside the document"
        } else if byte == "'" {
            cause = "strings need double quotes"
        } else if byte == "]" || byte == "}", text.part(0, offset).withoutSpaces.last == UInt8(ascii: ",") {
            cause = "a trailing comma is not allowed"
        } else {
            // One character is enough: an unquoted value may be a password.
            let found = String(decoding: text.part(from: offset).prefix(4), as: UTF8.self).prefix(1)
            cause = "expected \(expected.rawValue), found '\(found)'"
        }
    }

    static func isComment(_ text: Bytes, at offset: Int) -> Bool {
        text.has("//", at: offset) || text.has("/*", at: offset) || text.has("#", at: offset)
    }

    /// The first error in the value that begins at `start`; nil if its structure is valid.
    static func first(in text: Bytes, from start: Int) -> JSONSyntaxFault? {
        var closers: [UInt8] = []
        var expected = Expectation.value
        var isAfterOpener = false
        var index = start
        while expected != .separator || !closers.isEmpty {
            index = JSONFlattener.skipSpaces(text, index)
            let byte = text.at(index)
            let mayClose = isAfterOpener || expected == .separator
            var next = index + 1
            isAfterOpener = false
            if mayClose, closers.last == byte {
                closers.removeLast()
                expected = .separator
            } else if expected == .separator, byte == "," {
                expected = closers.last == Ascii.closeBrace ? .key : .value
            } else if expected == .colon, byte == ":" {
                expected = .value
            } else if expected == .value, byte == "{" || byte == "[" {
                closers.append(byte == "{" ? Ascii.closeBrace : Ascii.closeBracket)
                expected = byte == "{" ? .key : .value
                isAfterOpener = true
            } else if expected == .value || (expected == .key && byte == "\""), let end = endOfScalar(text, index) {
                next = end
                expected = expected == .key ? .colon : .separator
            } else {
                return JSONSyntaxFault(in: text, at: index, expected: expected)
            }
            index = next
        }
        return nil
    }

    /// - Parameter firstLine: the line on which `text` begins.
    func reason(in text: Bytes, firstLine: Int) -> String {
        let line = firstLine + text.part(0, offset).count { $0 == Ascii.newline }
        return "line \(line) is not valid JSON: \(cause)"
    }

    private static func endOfScalar(_ text: Bytes, _ start: Int) -> Int? {
        let byte = text.at(start)
        let isWord = text.has("true", at: start) || text.has("false", at: start) || text.has("null", at: start)
        guard isWord || byte == "\"" || byte == "-" || Ascii.isDigit(byte) else { return nil }
        return JSONFlattener.endOfValue(text, start) ?? text.count
    }
}
