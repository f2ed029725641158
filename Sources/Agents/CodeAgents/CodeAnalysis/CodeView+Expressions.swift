import AnalysisKit

extension CodeView {
    /// Whether a name is accessed on something else, as in `a.name`, `a->name` and `a::name`.
    func isMember(_ position: Int) -> Bool {
        switch symbol(position - 1) {
        case .dot: file.language != .php
        case .questionDot, .arrow, .pathSeparator: true
        default: false
        }
    }

    /// Whether a token concatenates strings.
    func isConcatenation(_ position: Int) -> Bool {
        if symbol(position) == .plus { return true }
        return symbol(position) == .dot && (file.language == .php || symbol(position + 1) == .dollar)
    }

    /// The tokens that only select a part of a value: its subscripts, and the numbers of a call such as `slice`.
    func positionArguments(in range: Range<Int>) -> Set<Int> {
        let cutters = [
            "slice", "substr", "substring", "Substring", "mb_substr", "charAt", "repeat", "padEnd", "padStart",
        ]
        var positions: Set<Int> = []
        for open in range.dropFirst() {
            guard let close = partner(open), close > open, close < range.upperBound else { continue }
            let followsValue = isName(open - 1) || [.closeBracket, .closeParenthesis].contains(symbol(open - 1))
            if symbol(open) == .openBracket, followsValue, !spaceBefore(open) {
                positions.formUnion(open..<close)
            } else if cutters.contains(text(open - 1)) {
                positions.formUnion(parts(of: open, hasAngles: false).dropFirst(isMember(open - 1) ? 0 : 1).joined())
            }
        }
        return positions
    }

    /// The names of `a, b = call()`, which all get a part of its result, or else the last name.
    func targets(endingAt last: Int, value: Int) -> [Int] {
        var first = last
        while !newlineBefore(first), symbol(first - 1) == .comma, isName(first - 2) { first -= 2 }
        guard first < last, newlineBefore(first), symbol(expressionEnd(from: value)) != .comma else { return [last] }
        return Array(stride(from: first, through: last, by: 2))
    }

    /// Reads `with tempfile.TemporaryDirectory() as name` at its `as`.
    func withBinding(at position: Int) -> (name: String, value: Int)? {
        guard symbol(position - 1) == .closeParenthesis, text(position) == "as", isName(position + 1),
            let open = partner(position - 1)
        else { return nil }
        var start = open - 1
        while isMember(start) { start -= 2 }
        return (text(position + 1), start)
    }

    func separatesOperands(_ position: Int) -> Bool {
        isConcatenation(position)
            || [.comma, .percent, .question, .colon, .orOr, .coalesce, .or, .if, .else].contains(symbol(position))
    }

    /// The position after the expression that starts at a token: at a separator, a closing bracket or the line's end.
    func expressionEnd(from start: Int) -> Int {
        let limit = min(count, start + 400)
        var next = start
        while next < limit {
            if [.semicolon, .comma, .closeParenthesis, .closeBracket, .closeBrace].contains(symbol(next)) { break }
            if file.language == .python, symbol(next - 1) == .closeParenthesis, text(next) == "as" { break }
            let continues = isConcatenation(next) || isConcatenation(next - 1) || symbol(next) == .dot
            if next > start, newlineBefore(next), !continues { break }
            next = skip(next, before: count)
        }
        return min(next, count)
    }
}
