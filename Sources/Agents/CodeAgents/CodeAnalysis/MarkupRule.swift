import AnalysisKit

/// HTML that is built from text and unescaped request data, in any language.
enum MarkupRule {
    private static let rule = Rule(
        id: "dangerous.html-building", severity: .medium, certainty: .likely, title: "HTML built from request data",
        description: "Markup in the value becomes part of the page (cross-site scripting).",
        remediation: "Escape the value, or use a template that escapes it.", cwe: "CWE-79")

    private static let formatters: Set<String> = ["Sprintf", "Fprintf", "sprintf", "printf", "format", "Format"]
    private static let tags: Set<String> = [
        "a", "b", "body", "br", "button", "div", "em", "form", "h1", "h2", "h3", "h4", "html", "i", "iframe", "img",
        "input", "label", "li", "option", "p", "pre", "script", "span", "strong", "table", "td", "textarea", "title",
        "tr", "ul",
    ]

    /// - Parameter calls: the file's other matches. A function that is reported for inserting HTML is skipped.
    static func matches(_ origins: ValueOrigins, besides calls: [(rule: Rule, offset: Int)])
        -> [(rule: Rule, offset: Int)]
    {
        let view = origins.view
        let sinks = calls.filter { $0.rule.cwe == rule.cwe && $0.rule.severity == .high }
        let reported = Set(sinks.map { origins.functionStart(before: view.firstToken(from: $0.offset)) })
        var found: [(rule: Rule, offset: Int)] = []
        var end = 0
        for position in 0..<view.count where position >= end && view.tokens[position].isString {
            guard hasTag(view.bytes(position)), let expression = expression(from: position, in: view) else { continue }
            end = expression.upperBound
            guard origins.value(of: expression).origin == .untrusted,
                !reported.contains(origins.functionStart(before: position))
            else { continue }
            var rule = Self.rule
            rule.isReachable = true
            found.append((rule, view.tokens[position].start))
        }
        return found
    }

    private static func hasTag(_ literal: ArraySlice<UInt8>) -> Bool {
        literal.split(separator: UInt8(ascii: "<")).dropFirst().contains { rest in
            let name = rest.drop { $0 == Ascii.slash }.prefix(while: Ascii.isName)
            return tags.contains(String(decoding: name, as: UTF8.self).lowercased())
        }
    }

    /// The literal with the values that are joined to it or formatted into it; nil if there are none.
    private static func expression(from literal: Int, in view: CodeView) -> Range<Int>? {
        // A tagged template escapes its values.
        if view.bytes(literal).first == Ascii.backtick, view.isName(literal - 1), !view.spaceBefore(literal) {
            return nil
        }
        // The format is the first argument, or follows a writer.
        for open in [literal - 1, literal - 3] where formatters.contains(view.text(open - 1)) {
            if let close = view.partner(open), close > literal { return literal..<close }
        }
        let isJoined =
            view.kind(literal) == .interpolation || view.isConcatenation(literal + 1)
            || view.symbol(literal + 1) == .percent || ["format", "formatted"].contains(view.text(literal + 2))
        return isJoined ? literal..<view.expressionEnd(from: literal) : nil
    }
}
