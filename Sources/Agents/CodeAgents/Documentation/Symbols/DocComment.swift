import AnalysisKit
import TextEncoding

/// The comments that document a declaration, read as text.
enum DocComment {
    private enum Form {
        /// One line of many.
        case line
        case block
        /// A comment that documents nothing, and may stand between.
        case other
    }

    /// The text of the doc comment that ends before a byte; nil where there is none, or nothing in it.
    static func before(_ offset: Int, in file: SourceFile) -> String? {
        var index = file.firstToken(from: offset) - 1
        var lines: [String] = []
        var below = file.line(at: offset)
        while index >= 0, file.tokens[index].kind == .comment, file.isFirstOnLine(file.tokens[index]) {
            let token = file.tokens[index]
            index -= 1
            let text = file.text(token)
            let isAdjacent = file.line(at: max(token.start, token.end - 1)) + 1 >= below
            // Go attaches only what touches the declaration; elsewhere the first block may stand apart.
            guard isAdjacent || (lines.isEmpty && file.language != .go) else { break }
            switch form(of: text, in: file.language) {
            case .line: lines.insert(withoutMarks(line: text), at: 0)
            case .block where lines.isEmpty: return meaning(of: withoutMarks(block: text))
            case .other where lines.isEmpty: break
            case .block, .other: return meaning(of: lines.joined(separator: "\n"))
            }
            below = file.line(at: token.start)
        }
        return meaning(of: lines.joined(separator: "\n"))
    }

    /// The text of a Python string that stands where a docstring does.
    static func docstring(_ literal: String) -> String? {
        let text = literal.drop { $0 != "\"" && $0 != "'" }
        let marks = text.hasPrefix("\"\"\"") || text.hasPrefix("'''") ? 3 : 1
        guard text.count >= 2 * marks else { return nil }
        return meaning(of: String(text.dropFirst(marks).dropLast(marks)))
    }

    /// The first sentence, on one line.
    static func summary(_ text: String) -> String {
        var paragraph: [String] = []
        for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            let line = line.trimmed
            if line.isEmpty, paragraph.isEmpty { continue }
            if line.isEmpty || line.hasPrefix("@") || line.hasPrefix("- ") || line.hasPrefix(":") { break }
            paragraph.append(line)
        }
        var sentence = ""
        // A point before a small letter is an abbreviation's.
        for piece in paragraph.joined(separator: " ").split(separator: ". ") {
            if !sentence.isEmpty {
                if piece.first?.isLowercase != true { break }
                sentence += ". "
            }
            sentence += piece
        }
        return sentence.hasSuffix(".") ? String(sentence.dropLast()) : sentence
    }

    private static func form(of comment: String, in language: Language) -> Form {
        switch language {
        case .go:
            // `//go:build` and the like speak to tools.
            let isDirective =
                comment.hasPrefix("//") && comment.dropFirst(2).first.map { $0.isLetter } == true
                && comment.prefix { $0 != " " }.contains(":")
            if isDirective || comment.hasPrefix("//nolint") { return .other }
            return comment.hasPrefix("/*") ? .block : .line
        case .swift, .rust:
            if comment.hasPrefix("///"), !comment.hasPrefix("////") { return .line }
            return isDocBlock(comment) ? .block : .other
        default: return isDocBlock(comment) ? .block : .other
        }
    }

    private static func isDocBlock(_ comment: String) -> Bool { comment.hasPrefix("/**") && comment != "/**/" }

    private static func withoutMarks(line: String) -> String {
        let text = line.drop { $0 == "/" }
        return String(text.first == " " ? text.dropFirst() : text)
    }

    private static func withoutMarks(block: String) -> String {
        var text = block.drop { $0 == "/" }.drop { $0 == "*" }
        if text.hasSuffix("*/") { text = text.dropLast(2) }
        return text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            let content = line.drop { $0 == " " || $0 == "\t" }
            guard content.first == "*" else { return String(line) }
            let rest = content.dropFirst()
            return String(rest.first == " " ? rest.dropFirst() : rest)
        }.joined(separator: "\n")
    }

    private static func meaning(of text: String) -> String? {
        text.contains { $0.isLetter } ? text : nil
    }
}

extension SourceFile {
    /// The index of the first token, comments included, that begins at a byte or behind it.
    func firstToken(from offset: Int) -> Int {
        var (low, high) = (0, tokens.count)
        while low < high {
            let middle = (low + high) / 2
            if tokens[middle].start < offset { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Nothing but blanks stands before the token on its line.
    func isFirstOnLine(_ token: Token) -> Bool {
        var before = token.start - 1
        while before >= 0, bytes[before] == Ascii.space || bytes[before] == 9 { before -= 1 }
        return before < 0 || bytes[before] == Ascii.newline
    }
}
