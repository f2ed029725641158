import AnalysisKit

/// A word, literal or sign of SQL.
struct SQLToken: Sendable {
    enum Kind: Sendable { case word, quotedName, number, string, placeholder, sign }

    /// The part of a statement in which a token stands. Parentheses inherit it.
    enum Clause: Sendable { case none, select, from, condition, order, limit, other }

    var kind: Kind
    /// Words in lower case, names without their quotes, strings with theirs.
    var text: String
    /// In the bytes of the file.
    var offset: Int
    /// How many parentheses are open around it.
    var depth = 0
    var clause = Clause.none

    var isName: Bool { kind == .word || kind == .quotedName }
    /// What a program puts in when it runs.
    var isValue: Bool { kind == .number || kind == .string || kind == .placeholder }

    func `is`(_ word: String) -> Bool { kind != .quotedName && kind != .string && text == word }
}

// MARK: Reading

extension SQLToken {
    /// Strings may span lines; names may stand in any of the dialects' quotes.
    private static let grammar = Grammar.marks(
        "--", block: ("/*", "*/"),
        strings: [Ascii.apostrophe, Ascii.quote, Ascii.backtick].map {
            StringForm(delimiter: [$0], escapes: false, spansLines: true)
        })

    /// The tokens of a part of a file, comments left out. Any text gives some.
    static func tokens(of bytes: [UInt8], in range: Range<Int>) -> [SQLToken] {
        let pieces = bytes.withUnsafeBufferPointer {
            Lexer.tokens(of: UnsafeBufferPointer(rebasing: $0[range]), grammar: grammar)
        }
        var tokens: [SQLToken] = []
        tokens.reserveCapacity(pieces.count)
        var end = -1
        for piece in pieces where piece.kind != .comment {
            let (start, first) = (range.lowerBound + piece.start, bytes[range.lowerBound + piece.start])
            let text = bytes[start..<(range.lowerBound + piece.end)]
            let isJoined = start == end
            end = text.endIndex
            if isJoined, piece.kind == .name || piece.kind == .number, completePlaceholder(with: text, in: &tokens) {
                continue
            }
            switch piece.kind {
            case .name: tokens.append(SQLToken(.word, text.map(Ascii.lowercased)[...], start))
            case .number: tokens.append(SQLToken(.number, text, start))
            case .string, .interpolation, .pattern:
                let isString = first == Ascii.apostrophe
                tokens.append(
                    SQLToken(isString ? .string : .quotedName, isString ? text : text.dropFirst().dropLast(), start))
            case .sign, .directive, .comment:
                tokens.append(SQLToken(first == 63 ? .placeholder : .sign, text, start))
            }
        }
        return tokens
    }

    private init(_ kind: Kind, _ text: ArraySlice<UInt8>, _ offset: Int) {
        self.kind = kind
        self.text = String(decoding: text, as: UTF8.self)
        self.offset = offset
    }

    /// `$1`, `:name`, `@name`, `%s`: the sign before has become the placeholder, unless it is a cast or a body's `$tag$`.
    private static func completePlaceholder(with text: ArraySlice<UInt8>, in tokens: inout [SQLToken]) -> Bool {
        guard let last = tokens.last, last.kind == .sign else { return false }
        let isNumber = text.first.map(Ascii.isDigit) ?? false
        let begins =
            switch last.text {
            case "$": isNumber
            case ":", "@": !isNumber
            case "%": text.elementsEqual([115]) || text.elementsEqual([100])
            default: false
            }
        guard begins else { return false }
        tokens[tokens.count - 1].kind = .placeholder
        tokens[tokens.count - 1].text += String(decoding: text, as: UTF8.self)
        return true
    }
}
