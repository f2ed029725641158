/// The tokens of one statement, each with its depth and clause.
struct SQLStatement: Sendable {
    private(set) var tokens: [SQLToken]
    /// False for one that a program may go on with.
    var isWhole = true

    /// Splits at semicolons and at the dollar quotes around the bodies of functions, whose statements count, too.
    static func statements(of tokens: [SQLToken]) -> [SQLStatement] {
        var statements: [SQLStatement] = []
        var current: [SQLToken] = []
        func finish() {
            if !current.isEmpty { statements.append(SQLStatement(current)) }
            current = []
        }
        var index = 0
        while index < tokens.count {
            let quote = dollarQuote(at: index, tokens)
            if quote > 0 || tokens[index].is(";") { finish() } else { current.append(tokens[index]) }
            index += max(1, quote)
        }
        finish()
        return statements
    }

    /// How many tokens make up a `$$` or `$body$`; 0 where there is none.
    private static func dollarQuote(at index: Int, _ tokens: [SQLToken]) -> Int {
        let next = tokens[index...].prefix(3)
        guard next[index].is("$") else { return 0 }
        if next.dropFirst().first?.is("$") ?? false { return 2 }
        return next.count == 3 && next[index + 1].kind == .word && next[index + 2].is("$") ? 3 : 0
    }

    init(_ tokens: [SQLToken]) {
        self.tokens = tokens
        var clauses = [SQLToken.Clause.none]
        for index in tokens.indices {
            let token = tokens[index]
            if token.is(")"), clauses.count > 1 { clauses.removeLast() }
            if token.kind == .word, let clause = clause(at: index) { clauses[clauses.count - 1] = clause }
            self.tokens[index].depth = clauses.count - 1
            self.tokens[index].clause = clauses[clauses.count - 1]
            if token.is("(") { clauses.append(clauses[clauses.count - 1]) }
        }
    }

    subscript(index: Int) -> SQLToken? { tokens.indices.contains(index) ? tokens[index] : nil }

    func word(_ index: Int) -> String { self[index].map { $0.kind == .word ? $0.text : "" } ?? "" }

    func isSign(_ sign: String, at index: Int) -> Bool {
        self[index].map { $0.kind == .sign && $0.text == sign } ?? false
    }

    /// Where the query that begins at `start` ends: at its closing parenthesis, or where another is joined to it.
    func end(ofQueryAt start: Int) -> Int {
        let depth = tokens[start].depth
        return tokens.indices.dropFirst(start + 1).first { index in
            tokens[index].depth < depth
                || tokens[index].depth == depth && ["union", "intersect", "except"].contains(word(index))
        } ?? tokens.count
    }

    private func clause(at index: Int) -> SQLToken.Clause? {
        switch tokens[index].text {
        case "select": .select
        // `IS DISTINCT FROM` compares.
        case "from": word(index - 1) == "distinct" ? nil : .from
        case "join", "using": .from
        case "where", "on": .condition
        case "group", "order", "window": .order
        case "limit", "offset", "fetch": .limit
        case "set", "values", "having", "returning", "insert", "update", "delete", "with", "create", "alter": .other
        default: nil
        }
    }

    /// Told from a sentence by the words that must follow the first one, and by what only SQL has.
    /// - Parameter isInCapitals: so written, `DELETE FROM cart` is no button's title.
    func isQuery(isInCapitals: Bool) -> Bool {
        let words = tokens.prefix(200).map { $0.kind == .word ? $0.text : "" }
        let hasSigns = tokens.contains { token in
            token.kind == .placeholder || ["*", "=", "(", ".", ","].contains { token.is($0) }
        }
        switch words.first {
        case "select": return words.contains("from") && hasSigns
        case "insert": return words.dropFirst().first == "into" && hasSigns
        case "update": return words.prefix(6).contains("set") && tokens.contains { $0.is("=") }
        case "delete": return words.dropFirst().first == "from" && (isInCapitals || words.contains("where") && hasSigns)
        case "with": return words.dropFirst(2).prefix(2).contains("as") && words.contains("select")
        case "create", "alter", "drop":
            return !Set(words.prefix(4)).isDisjoint(with: ["table", "index", "view", "function"])
        default: return false
        }
    }
}
