import AnalysisKit

/// Tells assertions that can never fail their test.
enum IdleAssertion {
    /// The position after an assertion that holds whatever the program does, such as `assert True` or
    /// `expect(1).toBe(1)`; nil for any other.
    static func endIfAlwaysTrue(_ position: Int, in view: CodeView) -> Int? {
        let word = view.text(position).lowercased()
        guard ["assert", "expect", "xctassert", "require"].contains(where: word.hasPrefix) else { return nil }
        var literals: [String] = []
        let operands = operands(behind: position, in: view)
        for operand in operands {
            let text = view.text(operand)
            switch view.kind(operand) {
            case .string, .number: literals.append(text)
            case .name where ["true", "True"].contains(text): literals.append("true")
            // Go hands over the test itself.
            case .name where text == "t" && view.file.language == .go: break
            case .sign where [.comma, .equals, .equalEqual].contains(view.symbol(operand)): break
            default: return nil
            }
        }
        guard literals.contains("true") || Set(literals).count < literals.count else { return nil }
        return operands.last.map { $0 + 1 }
    }

    /// What stands in the brackets of a call and of those that are chained to it, or behind the keyword `assert`.
    private static func operands(behind position: Int, in view: CodeView) -> [Int] {
        var next = position + (view.symbol(position + 1) == .bang ? 2 : 1)
        var found: [Int] = []
        while next < view.count {
            if view.symbol(next) == .openParenthesis, let close = view.partner(next) {
                found += (next + 1)..<close
                next = close + 1
            } else if view.symbol(next) == .dot, view.isName(next + 1), view.text(next + 1) != "not" {
                next += 2
            } else {
                break
            }
        }
        guard found.isEmpty, view.text(position) == "assert" else { return found }
        return (next..<view.count).prefix { $0 == next || !view.newlineBefore($0) && view.symbol($0) != .semicolon }
            .map { $0 }
    }

    /// Statements whose failure never reaches the test, with what keeps it from there:
    /// `try: … except AssertionError: pass`, `try { … } catch {}`.
    static func silenced(in tokens: Range<Int>, of view: CodeView) -> [Range<Int>] {
        tokens.filter { view.symbol($0) == .try }.compactMap { position -> Range<Int>? in
            switch view.file.language {
            case .python: silencedByPass(position, in: view)
            case .javascript, .typescript, .java: silencedByBraces(position, in: view)
            default: nil
            }
        }
    }

    /// What catches a failed assertion along with others.
    private static let catchers: Set<String> = ["AssertionError", "Exception", "BaseException"]

    private static func silencedByPass(_ position: Int, in view: CodeView) -> Range<Int>? {
        let handler = endOfBlock(position, in: view)
        guard view.symbol(handler) == .except else { return nil }
        let end = endOfBlock(handler, in: view)
        guard view.text(end - 1) == "pass", view.symbol(end - 2) == .colon else { return nil }
        let caught = ((handler + 1)..<(end - 2)).map(view.text)
        return caught.isEmpty || !catchers.isDisjoint(with: caught) ? position..<end : nil
    }

    /// The next token that stands no further to the right than the line of this one.
    private static func endOfBlock(_ position: Int, in view: CodeView) -> Int {
        let column = view.indentation(position)
        var next = position + 1
        while next < view.count, !(view.newlineBefore(next) && view.indentation(next) <= column) {
            next = view.skip(next, before: view.count)
        }
        return next
    }

    private static func silencedByBraces(_ position: Int, in view: CodeView) -> Range<Int>? {
        guard view.symbol(position + 1) == .openBrace, let end = view.partner(position + 1),
            view.symbol(end + 1) == .catch
        else { return nil }
        let list = end + 2
        let body = view.symbol(list) == .openParenthesis ? view.skip(list, before: view.count) : list
        guard view.symbol(body) == .openBrace, view.partner(body) == body + 1 else { return nil }
        // In Java a failed assertion is no `Exception`.
        let caught = (list..<body).map(view.text)
        let isCaught =
            view.file.language != .java || ["AssertionError", "Throwable", "Error"].contains(where: caught.contains)
        return isCaught ? position..<(body + 2) : nil
    }
}
