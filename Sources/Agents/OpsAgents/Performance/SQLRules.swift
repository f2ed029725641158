import AnalysisKit

/// What keeps a statement from being fast, whatever the data. Each rule gives the tokens at which it found something.
enum SQLRules {
    static let selectStar = Rule(
        id: "sql.select-star", severity: .low, certainty: .measured, title: "All columns are fetched",
        description: "Unused columns are read, sent and parsed, and an index-only scan is not possible.",
        remediation: "Name the columns that are used.")
    static let noWhere = Rule(
        id: "sql.no-where", severity: .high, certainty: .likely, title: "Every row is changed",
        description: "Without a WHERE the statement writes and locks the whole table, which is seldom meant.",
        remediation: "Add the WHERE; where all rows are meant, use TRUNCATE or go in batches.")
    static let wildcard = Rule(
        id: "sql.leading-wildcard", severity: .medium, certainty: .likely,
        title: "A search that no ordinary index helps",
        description: "A pattern that begins with a wildcard is compared with every row.",
        remediation: "Search from the beginning of the text, or use a trigram index (pg_trgm) or full-text search.")
    static let offset = Rule(
        id: "sql.offset", severity: .low, certainty: .possible, title: "Paging by OFFSET",
        description: "The rows before the page are read and thrown away: each page is slower than the one before.",
        remediation: "Page by key: WHERE (sort key) > (last one seen) ORDER BY sort key LIMIT n.")
    static let randomOrder = Rule(
        id: "sql.random-order", severity: .medium, certainty: .measured, title: "The whole table is sorted randomly",
        description: "Every row gets a random number and is sorted by it, even if only a few are taken.",
        remediation: "Use TABLESAMPLE, or choose random keys first.")

    /// `SELECT *` of a table as the result of a statement. Inside, a planner leaves out what is not used.
    static func allColumns(_ statement: SQLStatement) -> [Int] {
        let known = commonTables(statement)
        return statement.tokens.indices.filter { index in
            guard statement.isSign("*", at: index), statement.tokens[index].depth == 0,
                statement.tokens[index].clause == .select
            else { return false }
            // Elsewhere it multiplies.
            let before = statement.word(index - 1)
            guard
                ["select", "distinct", "all"].contains(before)
                    || [",", "."].contains(where: { statement.isSign($0, at: index - 1) })
            else { return false }
            guard let from = statement.tokens.indices.dropFirst(index).first(where: { statement.word($0) == "from" }),
                let table = statement[from + 1], table.isName, !known.contains(table.text)
            else { return false }
            return !statement.isSign("(", at: from + 2)
        }
    }

    /// `UPDATE` and `DELETE` of a whole table.
    static func wholeTable(_ statement: SQLStatement) -> [Int] {
        guard statement.isWhole else { return [] }
        return statement.tokens.indices.filter { index in
            let word = statement.word(index)
            guard word == "update" || word == "delete" else { return false }
            // Elsewhere the words belong to locks, triggers, foreign keys and rights.
            let isFirst =
                index == 0
                || ["begin", "then", "else", "loop", "explain", "analyze"].contains(statement.word(index - 1))
            guard isFirst || statement.isSign("(", at: index - 1) else { return false }
            let depth = statement.tokens[index].depth
            let words = (index + 1..<statement.end(ofQueryAt: index)).filter { statement.tokens[$0].depth == depth }
                .map(statement.word)
            guard word == "delete" ? words.first == "from" : words.dropFirst().contains("set") && words.first != "set"
            else {
                return false
            }
            return !words.contains { ["where", "join", "limit"].contains($0) }
        }
    }

    /// - Parameter schema: columns with a trigram index may be searched so.
    static func leadingWildcards(_ statement: SQLStatement, _ schema: SQLSchema) -> [Int] {
        statement.tokens.indices.filter { index in
            guard ["like", "ilike"].contains(statement.word(index)) else { return false }
            let isConcatenation = statement.word(index + 1) == "concat" && statement.isSign("(", at: index + 2)
            let pattern = index + (isConcatenation ? 3 : 1)
            guard let text = statement[pattern], text.kind == .string else { return false }
            let inner = text.text.dropFirst().dropLast()
            guard inner.first == "%" || inner.first == "_" else { return false }
            // A lone `%` is a wildcard before something only if something is joined to it.
            guard inner.count > 1 || statement.isSign("||", at: pattern + 1) || isConcatenation else { return false }
            let column = statement.word(index - 1) == "not" ? index - 2 : index - 1
            return !schema.trigrams.contains(statement[column]?.text ?? "")
        }
    }

    /// `OFFSET` by a value of the program, or by a great number.
    static func offsets(_ statement: SQLStatement) -> [Int] {
        func isDeep(_ index: Int) -> Bool {
            guard let token = statement[index] else { return false }
            if token.kind == .number { return Int(token.text) ?? 0 >= 1_000 }
            return token.kind == .placeholder
        }
        return statement.tokens.indices.filter { index in
            switch statement.word(index) {
            case "offset": isDeep(index + 1)
            // MySQL's `LIMIT offset, count`
            case "limit": isDeep(index + 1) && statement.isSign(",", at: index + 2)
            default: false
            }
        }
    }

    static func randomOrders(_ statement: SQLStatement) -> [Int] {
        statement.tokens.indices.filter { index in
            statement.word(index) == "order" && statement.word(index + 1) == "by"
                && ["random", "rand", "newid"].contains(statement.word(index + 2))
                && statement.isSign("(", at: index + 3)
        }
    }

    /// The names that `WITH` gives to queries.
    static func commonTables(_ statement: SQLStatement) -> Set<String> {
        guard statement.tokens.contains(where: { $0.is("with") }) else { return [] }
        return Set(
            statement.tokens.indices.compactMap { index in
                guard statement.word(index) == "as", let name = statement[index - 1] else { return nil }
                let isQuery = (1...3).contains {
                    statement.isSign("(", at: index + $0) && statement.word(index + $0 + 1) == "select"
                }
                return isQuery && name.isName ? name.text : nil
            })
    }
}
