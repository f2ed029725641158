import AnalysisKit

/// Checks the outline of a TOML file before the parser sees it.
///
/// The parser, toml++, reports most errors, but aborts the process on a misplaced token, an incomplete time, a
/// non-ASCII character where it expects white space, or a very long dotted key.
struct TOMLSyntax {
    private let bytes: [UInt8]
    private var position: Int

    /// The most parts of a dotted key, and the deepest nesting of values.
    private static let deepest: Int = 32

    /// The offset of the first byte that the parser must not see; nil if there is none.
    static func firstError(in bytes: [UInt8]) -> Int? {
        var syntax = TOMLSyntax(bytes: bytes, position: bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        return syntax.document() ? nil : min(syntax.position, bytes.count - 1)
    }

    private var current: UInt8 { position < bytes.count ? bytes[position] : 0 }

    private mutating func take(_ text: String) -> Bool {
        guard bytes[position...].starts(with: text.utf8) else { return false }
        position += text.utf8.count
        return true
    }

    private mutating func skip(while matches: (UInt8) -> Bool) {
        while position < bytes.count, matches(bytes[position]) { position += 1 }
    }

    private mutating func skipSpaces() { skip { $0 == Ascii.space || $0 == 9 } }

    /// Skips spaces, comments and line breaks, and tells whether a line ended.
    @discardableResult
    private mutating func skipLines() -> Bool {
        var hasEnded: Bool = false
        while true {
            skipSpaces()
            if take("#") { skip { $0 != Ascii.newline } }
            guard take("\n") || take("\r\n") else { return hasEnded || position == bytes.count }
            hasEnded = true
        }
    }

    private mutating func document() -> Bool {
        skipLines()
        while position < bytes.count {
            let end: String? = take("[[") ? "]]" : take("[") ? "]" : nil
            guard end.map({ key() && take($0) }) ?? pair(depth: 0), skipLines() else { return false }
        }
        return true
    }

    private mutating func pair(depth: Int) -> Bool { key() && take("=") && value(depth: depth) }

    private mutating func key() -> Bool {
        for _ in 0..<Self.deepest {
            skipSpaces()
            let start: Int = position
            skip { Ascii.isLetter($0) || Ascii.isDigit($0) || "_-".utf8.contains($0) }
            guard position > start || string() else { return false }
            skipSpaces()
            guard take(".") else { return true }
        }
        return false
    }

    private mutating func value(depth: Int) -> Bool {
        skipSpaces()
        guard depth < Self.deepest else { return false }
        guard let end: String = take("[") ? "]" : take("{") ? "}" : nil else {
            return [Ascii.quote, Ascii.apostrophe].contains(current) ? string() : scalar()
        }
        while true {
            skipLines()
            if take(end) { return true }
            guard end == "]" ? value(depth: depth + 1) : pair(depth: depth + 1) else { return false }
            skipLines()
            guard take(",") else { return take(end) }
        }
    }

    private mutating func string() -> Bool {
        guard let mark: String = ["\"\"\"", "'''", "\"", "'"].first(where: { take($0) }) else { return false }
        let (quote, isMultiline): (UInt8, Bool) = (bytes[position - 1], mark.utf8.count == 3)
        while position < bytes.count, isMultiline || current != Ascii.newline {
            if current == quote, take(mark) {
                if isMultiline { skip { $0 == quote } }
                return true
            }
            if quote == Ascii.quote, current == Ascii.backslash {
                position += 1
                guard position < bytes.count, current < 128 else { return false }
            }
            position += 1
        }
        return false
    }

    /// A number, a Boolean, a date or a time.
    private mutating func scalar() -> Bool {
        let start: Int = position
        skip { Ascii.isLetter($0) || Ascii.isDigit($0) || "_+-.: ".utf8.contains($0) }
        // Every digit becomes 0, so that a date or time can be compared with its pattern.
        var shape = Substring(decoding: bytes[start..<position].map { Ascii.isDigit($0) ? 48 : $0 }, as: UTF8.self)
        while shape.last == " " { shape.removeLast() }
        if shape.hasPrefix("0000-00-00") {
            guard let separator: Character = shape.dropFirst(10).first else { return true }
            guard "Tt ".contains(separator) else { return false }
            shape = shape.dropFirst(11)
        } else if !shape.contains(":") {
            return !shape.isEmpty && !shape.contains(" ") && !shape.contains("0-")
        }
        guard shape.hasPrefix("00:00:00") else { return false }
        shape = shape.dropFirst(8)
        if shape.hasPrefix(".0") { shape = shape.dropFirst().drop { $0 == "0" } }
        return ["", "Z", "z", "+00:00", "-00:00"].contains(shape)
    }
}
