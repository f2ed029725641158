import AnalysisKit
import TextEncoding

/// SQL that is built from text and values, in any language.
///
/// A value that is compared or inserted should have been a parameter. Table names, column lists and whole clauses
/// cannot be parameters, so they are informational unless they come from a request.
enum QueryRule {
    static let rule = Rule(
        id: "dangerous.sql-building", severity: .high, certainty: .likely, title: "SQL built from strings",
        description: "A value that contains SQL becomes part of the statement (SQL injection).",
        remediation: "Use placeholders and pass the values as parameters.", cwe: "CWE-89")

    /// A value in a statement.
    private struct Insertion {
        /// The end of the statement up to here, in lower case.
        var before: String
        var isQuoted: Bool
        var value: ValueOrigins.Value
        var offset: Int
        /// The inserted expression as it is written.
        var expression: String
    }

    private static let formatters: Set<String> = ["Sprintf", "sprintf", "snprintf", "format", "Format", "asprintf"]
    /// Methods that turn interpolations into parameters.
    private static let binders: Set<String> = [
        "FromSql", "FromSqlInterpolated", "ExecuteSql", "ExecuteSqlAsync", "ExecuteSqlInterpolated",
        "ExecuteSqlInterpolatedAsync", "SqlQuery",
    ]

    /// Endings of variables that name a database object, as in a query of the catalogue.
    private static let schemaWords: [String] = ["table", "schema", "trigger", "column", "indexname", "constraint", "database", "dbname"]

    static func matches(_ origins: ValueOrigins) -> [(rule: Rule, offset: Int)] {
        let view = origins.view
        guard view.file.language != .sql else { return [] }
        var found: [(rule: Rule, offset: Int)] = []
        var end = 0
        for position in 0..<view.count where position >= end && view.tokens[position].isString {
            guard readsAsStatement(view.bytes(position)) || isCondition(view, position), !isBound(view, position) else {
                continue
            }
            var statement = Statement(origins: origins)
            end = statement.read(from: position)
            let rated = statement.insertions.filter { $0.value.origin >= .unknown }.map { insertion in
                (severity: severity(of: insertion, in: view.file.language), offset: insertion.offset, insertion.value.origin)
            }
            guard let worst = rated.min(by: { $0.severity < $1.severity }) else { continue }
            var rule = Self.rule
            rule.severity = worst.severity
            // Code that also inserts names and clauses is a query builder, whose values are often SQL already.
            let isBuilder = rated.contains { $0.severity == .info } && !rated.contains { $0.2 == .untrusted }
            if isBuilder { rule.severity = max(rule.severity, .medium) }
            rule.isReachable = rated.contains { $0.2 == .untrusted }
            if rule.severity != .high { rule.certainty = .possible }
            found.append((rule, worst.offset))
        }
        return found
    }

    private static func severity(of insertion: Insertion, in language: Language) -> Severity {
        // A shell script runs with its user's own arguments.
        if language == .shell { return .info }
        if insertion.value.origin == .untrusted { return .high }
        // `tableName.toLowerCase()` is judged by `tableName`.
        let parts = insertion.expression.lowercased().split(separator: ".").filter { !$0.hasSuffix("()") }
        let expression = parts.joined().filter(\.isLetter)
        if schemaWords.contains(where: { expression.hasSuffix($0) || expression.hasSuffix($0 + "name") }) { return .info }
        let worst: Severity = insertion.value.isExposed ? .high : .medium
        if insertion.isQuoted { return worst }
        // A name such as `sqlInterval` holds a part of a statement, not a value.
        if ["sql", "clause", "expr", "subquery"].contains(where: { insertion.expression.lowercased().contains($0) }) { return .info }
        // Swift's database libraries bind interpolated values.
        if language == .swift { return .info }
        guard ["=", "<", ">", " like"].contains(where: { insertion.before.trimmed.hasSuffix($0) }) else { return .info }
        // In a statically typed language an unquoted value is probably a number.
        return [.java, .csharp, .go, .rust, .kotlin, .c, .cpp].contains(language) ? .medium : worst
    }

    /// Collects the values that a chain of literals, concatenations and format arguments inserts.
    private struct Statement {
        let origins: ValueOrigins
        var insertions: [Insertion] = []
        private var text = ""
        private var isQuoted = false

        init(origins: ValueOrigins) { self.origins = origins }

        /// - Returns: the position after the chain.
        mutating func read(from start: Int) -> Int {
            let view = origins.view
            var pieces: [Range<Int>] = []
            var next = start
            while pieces.count < 100 {
                var end = next + 1
                if view.kind(next) == nil { break }
                if !view.tokens[next].isString {
                    let limit = view.expressionEnd(from: next)
                    end = next
                    while end < limit, !view.isConcatenation(end) { end = view.skip(end, before: limit) }
                }
                pieces.append(next..<end)
                next = end
                if view.isConcatenation(next) {
                    next += 1
                } else if ![.string, .interpolation].contains(view.kind(next)) || view.file.language != .python {
                    break
                }
            }
            let format = Self.format(of: start..<next, in: view)
            var index = 0
            for piece in pieces where !piece.isEmpty {
                guard view.tokens[piece.lowerBound].isString else {
                    insert(view.text(piece), origins.value(of: piece), at: view.tokens[piece.lowerBound].start)
                    continue
                }
                let isInterpolated = view.kind(piece.lowerBound) == .interpolation
                let syntax = isInterpolated ? .interpolated : format.syntax
                let template = TextTemplate(view, at: piece.lowerBound, syntax)
                for slot in template.slots.prefix(100) {
                    append(slot.before)
                    let value = isInterpolated ? origins.value(of: slot.content, at: start) : value(of: slot, number: index, syntax, format.arguments, at: start)
                    insert(String(slot.content), value, at: slot.offset)
                    index += 1
                }
                append(template.tail)
            }
            return next
        }

        private mutating func append(_ piece: String) {
            if !piece.utf8.count(where: { $0 == Ascii.apostrophe }).isMultiple(of: 2) { isQuoted.toggle() }
            text = String((text + piece.suffix(40).lowercased()).suffix(40))
        }

        private mutating func insert(_ expression: String, _ value: ValueOrigins.Value, at offset: Int) {
            insertions.append(
                Insertion(before: text, isQuoted: isQuoted, value: value, offset: offset, expression: expression))
            text += "x"
        }

        private func value(
            of slot: TextTemplate.Slot, number: Int, _ syntax: TextTemplate.Syntax, _ arguments: [Range<Int>], at: Int
        ) -> ValueOrigins.Value {
            var index = number
            if syntax == .percent {
                guard ["s", "v", "r"].contains(slot.content) else { return ValueOrigins.Value(origin: .escaped) }
            } else if case let name = String(slot.content.prefix { $0 != ":" && $0 != "!" }), !name.isEmpty {
                guard let position = Int(name) else {
                    let named = arguments.first { origins.view.text($0.lowerBound) == name }
                    return named.map(origins.value) ?? origins.value(of: name, at: at)
                }
                index = position
            }
            guard arguments.indices.contains(index) else { return ValueOrigins.Value(origin: .unknown, hasInput: true) }
            return origins.value(of: arguments[index])
        }

        /// The format operator, method or function that is applied to a chain, with its arguments.
        private static func format(
            of chain: Range<Int>, in view: CodeView
        ) -> (syntax: TextTemplate.Syntax, arguments: [Range<Int>]) {
            let language = view.file.language
            let usesBraces = [.python, .csharp, .rust, .cpp].contains(language)
            var next = chain.upperBound
            let isWrapped = view.partner(next) == chain.lowerBound - 1 && !view.isName(chain.lowerBound - 2)
            if isWrapped { next += 1 }
            if view.symbol(next) == .percent, [.python, .ruby, .unrecognised].contains(language) {
                let list = view.parts(of: next + 1, hasAngles: false)
                return (
                    .percent, list.isEmpty ? [(next + 1)..<max(next + 1, view.expressionEnd(from: next + 1))] : list
                )
            }
            if view.symbol(next) == .dot, ["format", "formatted"].contains(view.text(next + 1)) {
                return (usesBraces ? .braces : .percent, view.parts(of: next + 2, hasAngles: false))
            }
            let open = chain.lowerBound - 1
            let function = view.text(view.symbol(open - 1) == .bang ? open - 2 : open - 1)
            guard view.symbol(open) == .openParenthesis, formatters.contains(function) else { return (.plain, []) }
            return (usesBraces ? .braces : .percent, Array(view.parts(of: open, hasAngles: false).dropFirst()))
        }
    }

    /// A tagged template such as sql`…`, or the argument of a method that binds interpolations.
    private static func isBound(_ view: CodeView, _ position: Int) -> Bool {
        guard view.kind(position) == .interpolation else { return false }
        if [.javascript, .typescript].contains(view.file.language), !view.spaceBefore(position) {
            return view.isName(position - 1) || view.symbol(position - 1) == .greater
        }
        return view.symbol(position - 1) == .openParenthesis && binders.contains(view.text(position - 2))
    }

    /// Methods that take a part of a statement as it is: Active Record's, and query builders' in any language.
    private static func isCondition(_ view: CodeView, _ position: Int) -> Bool {
        let method = view.symbol(position - 1) == .openParenthesis ? position - 2 : position - 1
        guard [.dot, .arrow, .questionDot].contains(view.symbol(method - 1)) else { return false }
        let name = view.text(method)
        return ["whereRaw", "havingRaw", "orderByRaw", "selectRaw"].contains(name)
            || view.file.language == .ruby && ["where", "having", "find_by_sql"].contains(name)
    }

    /// A verb of SQL at the beginning, and the word that must follow it.
    private static let statements: [(verb: [UInt8], word: [UInt8])] = [
        (Array("select ".utf8), Array(" from ".utf8)), (Array("insert into ".utf8), Array("values".utf8)),
        (Array("update ".utf8), Array(" set ".utf8)), (Array("delete from ".utf8), Array(" ".utf8)),
        (Array("drop table ".utf8), Array(" ".utf8)),
    ]

    private static func readsAsStatement(_ literal: ArraySlice<UInt8>) -> Bool {
        // Behind a prefix such as `f` and the quotes.
        guard let quote = literal.prefix(4).firstIndex(where: { [34, 39, 96].contains($0) }),
            let start = literal[quote...].prefix(100).firstIndex(where: Ascii.isLetter), start + 1 < literal.endIndex,
            statements.contains(where: { $0.verb[0] == Ascii.lowercased(literal[start]) })
        else { return false }
        // `Select a colour from …` begins a sentence; SQL is written in one case.
        let (first, second) = (literal[start], literal[start + 1])
        if first != Ascii.lowercased(first), second == Ascii.lowercased(second) { return false }
        let body = literal[start...].prefix(600).map { Ascii.isSpace($0) ? Ascii.space : Ascii.lowercased($0) }
        // "update failed: cannot set '…'" is a message.
        guard ByteSearch.first(Array(": ".utf8), in: body.prefix { $0 != Ascii.openBrace }) == nil else { return false }
        return statements.contains { statement in
            body.starts(with: statement.verb)
                && ByteSearch.first(statement.word, in: body.dropFirst(statement.verb.count - 1)) != nil
        }
    }
}
