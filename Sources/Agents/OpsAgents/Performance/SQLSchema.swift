import AnalysisKit

/// What the SQL of a task says about indexes.
struct SQLSchema: Sendable {
    /// Something was said at all. Without that nobody knows which columns have an index.
    private(set) var isKnown = false
    /// Columns that stand in some index as they are.
    private(set) var columns: Set<String> = []
    /// Expressions with an index of their own, such as `lower(email)`.
    private(set) var expressions: Set<String> = []
    /// Columns with a trigram index, which finds text in the middle.
    private(set) var trigrams: Set<String> = []

    mutating func read(_ statement: SQLStatement) {
        guard statement.word(0) == "create" else { return }
        let words = statement.tokens.prefix(6).map { $0.kind == .word ? $0.text : "" }
        if words.contains("index"), let on = statement.tokens.firstIndex(where: { $0.is("on") }) {
            isKnown = true
            let open = statement.tokens.indices.dropFirst(on).first { statement.isSign("(", at: $0) }
            if let open { readItems(after: open, statement) }
        } else if words.contains("table") {
            isKnown = true
            readKeys(statement)
        }
    }

    private mutating func readItems(after open: Int, _ statement: SQLStatement) {
        for item in items(after: open, statement) {
            var expression = item.filter { !["asc", "desc", "nulls", "first", "last"].contains($0.text) }[...]
            // An expression that is no call stands in parentheses of its own.
            while let first = expression.first, let last = expression.last, first.is("("), last.is(")") {
                expression = expression.dropFirst().dropLast()
            }
            if item.contains(where: { $0.is("gin_trgm_ops") || $0.is("gist_trgm_ops") }), let name = item.first {
                trigrams.insert(name.text)
            } else if expression.contains(where: { $0.is("(") || $0.is("::") }) {
                expressions.insert(Self.text(expression))
            } else if let name = expression.first {
                columns.insert(name.text)
            }
        }
    }

    /// `id bigint PRIMARY KEY`, `UNIQUE (a, b)`
    private mutating func readKeys(_ statement: SQLStatement) {
        guard let open = statement.tokens.firstIndex(where: { $0.is("(") }) else { return }
        for item in items(after: open, statement) {
            guard let key = item.firstIndex(where: { $0.is("unique") || $0.is("primary") }) else { continue }
            let first = item[item.startIndex]
            if first.is("unique") || first.is("primary") || first.is("constraint") {
                for token in item[key...] where token.isName && token.depth > first.depth { columns.insert(token.text) }
            } else {
                columns.insert(first.text)
            }
        }
    }

    /// What stands between the commas of a list in parentheses.
    private func items(after open: Int, _ statement: SQLStatement) -> [ArraySlice<SQLToken>] {
        let depth = statement.tokens[open].depth
        let inner = statement.tokens[(open + 1)...].prefix { $0.depth > depth }
        return inner.split { $0.is(",") && $0.depth == depth + 1 }
    }

    /// Written alike, however it was spaced, and without the names of tables.
    static func text(_ tokens: some Collection<SQLToken>) -> String {
        var text = ""
        var (isQualified, previous) = (false, "")
        for token in tokens {
            if token.is(".") {
                isQualified = true
                continue
            }
            if isQualified, text.hasSuffix(previous) { text.removeLast(previous.count) }
            isQualified = false
            previous = token.text
            text += token.text
        }
        return text
    }
}

/// Conditions that hide an indexed column from its index.
enum SQLFunctionRule {
    static let rule = Rule(
        id: "sql.function-on-column", severity: .medium, certainty: .likely,
        title: "A function around an indexed column",
        description:
            "The index holds the column's values, not the function's results, so every row is computed and compared.",
        remediation: "Compare the bare column (created_at >= day AND created_at < day + 1), or index the expression.")

    /// Without a word about indexes in the sources.
    static let unsureRule: Rule = {
        var rule = Self.rule
        (rule.severity, rule.certainty) = (.low, .possible)
        rule.title = "A function around a column"
        rule.description = "If the column has an index, this condition cannot use it."
        return rule
    }()

    private static let functions: Set<String> = [
        "lower", "upper", "trim", "date", "date_trunc", "to_char", "extract", "year", "month", "day", "cast",
        "coalesce",
        "ifnull", "isnull", "nvl", "substr", "substring", "left", "date_format", "convert", "unix_timestamp", "to_date",
        "md5", "abs", "round",
    ]
    private static let comparisons: Set<String> = ["=", "<", ">", "<=", ">=", "!=", "between", "in", "like"]
    /// Words inside a call that name no column.
    private static let notColumns: Set<String> = [
        "from", "as", "date", "text", "year", "month", "day", "hour", "epoch", "dow", "week", "quarter", "integer",
        "int",
        "varchar", "char", "timestamp", "at", "time", "zone", "null",
    ]

    static func matches(_ statement: SQLStatement, _ schema: SQLSchema) -> [Int] {
        guard statement.word(0) != "create" else { return [] }
        return statement.tokens.indices.filter { index in
            guard statement.tokens[index].clause == .condition, let call = call(at: index, statement),
                let next = statement[call.upperBound], comparisons.contains(next.text), next.kind != .string
            else { return false }
            guard let column = call.first(where: { isColumn($0, statement) }) else { return false }
            guard schema.isKnown else { return true }
            return schema.columns.contains(statement.tokens[column].text)
                && !schema.expressions.contains(SQLSchema.text(statement.tokens[call]))
        }
    }

    /// `lower(email)` or `created_at::date`.
    private static func call(at index: Int, _ statement: SQLStatement) -> Range<Int>? {
        if statement.isSign("::", at: index + 1), statement.tokens[index].isName {
            return index..<min(index + 3, statement.tokens.count)
        }
        guard functions.contains(statement.word(index)), statement.isSign("(", at: index + 1) else { return nil }
        let depth = statement.tokens[index].depth
        let close = statement.tokens.indices.dropFirst(index + 2).first { statement.tokens[$0].depth <= depth }
        return close.map { index..<($0 + 1) }
    }

    private static func isColumn(_ index: Int, _ statement: SQLStatement) -> Bool {
        let token = statement.tokens[index]
        return token.isName && !notColumns.contains(token.text) && !statement.isSign("(", at: index + 1)
            && !statement.isSign(".", at: index + 1) && !statement.isSign("::", at: index - 1)
    }
}
