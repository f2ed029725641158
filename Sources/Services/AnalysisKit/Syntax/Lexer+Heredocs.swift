extension Lexer {
    private static let longestTerminator = 64

    /// `<<~SQL`, `<<-'EOF'` or `<<<HTML`. Only a terminator in capitals counts, which rules out most shift operators.
    mutating func lexHeredocOpening() -> Bool {
        guard !grammar.heredocMark.isEmpty, heredoc == nil, isAt(grammar.heredocMark),
            position == 0 || (bytes[position - 1] != 60 && !Ascii.isDigit(bytes[position - 1]))
        else { return false }
        var length = grammar.heredocMark.count
        if peek(length) == UInt8(ascii: "~") || peek(length) == UInt8(ascii: "-") { length += 1 }
        let isQuoted = peek(length) == Ascii.quote || peek(length) == Ascii.apostrophe
        if isQuoted { length += 1 }
        var terminator: [UInt8] = []
        while terminator.count < Self.longestTerminator, Ascii.isName(peek(length)) {
            terminator.append(peek(length))
            length += 1
        }
        guard let first = terminator.first, Ascii.isNameStart(first), !terminator.contains(where: { $0 &- 97 < 26 })
        else { return false }
        let start = position
        position = min(bytes.count, position + length + (isQuoted ? 1 : 0))
        add(.string, from: start)
        heredoc = terminator
        return true
    }

    /// Reads from the start of a line up to and including the terminator.
    mutating func lexHeredocBody() {
        guard let terminator = heredoc else { return }
        heredoc = nil
        let start = position
        while position < bytes.count {
            while position < bytes.count, Ascii.isSpace(peek()) { position += 1 }
            if isAt(terminator), !Ascii.isName(peek(terminator.count)) {
                position += terminator.count
                break
            }
            while position < bytes.count, peek() != Ascii.newline { position += 1 }
        }
        if position > start { add(.string, from: start) }
    }
}
