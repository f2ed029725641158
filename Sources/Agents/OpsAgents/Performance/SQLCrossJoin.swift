import AnalysisKit

/// Tables that stand beside each other in FROM and that no condition connects.
///
/// Says nothing where a condition compares columns without the names of their tables: those may be what connects them.
enum SQLCrossJoin {
    static let rule = Rule(
        id: "sql.cross-join", severity: .high, certainty: .likely, title: "Tables joined without a condition",
        description:
            "Every row of one table is paired with every row of the other: a thousand by a thousand make a million.",
        remediation:
            "Write JOIN … ON with the columns that connect the tables; write CROSS JOIN where all pairs are meant.")

    static func matches(_ statement: SQLStatement) -> [Int] {
        let common = SQLRules.commonTables(statement)
        return statement.tokens.indices.filter { statement.word($0) == "select" }.compactMap { select in
            unconnected(select, in: statement, common)
        }
    }

    /// The first table that nothing connects with those before it.
    private static func unconnected(_ select: Int, in statement: SQLStatement, _ common: Set<String>) -> Int? {
        let depth = statement.tokens[select].depth
        let end = statement.end(ofQueryAt: select)
        let level = (select..<end).filter { statement.tokens[$0].depth == depth }
        guard let from = level.first(where: { statement.word($0) == "from" }) else { return nil }
        let sources = level.filter { $0 > from && statement.tokens[$0].clause == .from }
        guard let last = sources.last, sources.contains(where: { statement.isSign(",", at: $0) }) else { return nil }

        var tables: [(position: Int, names: Set<String>)] = []
        var links: [Set<String>] = []
        for item in sources.split(whereSeparator: { statement.isSign(",", at: $0) }) {
            let names = names(item, statement)
            // Joins in parentheses have names that do not show here.
            guard let first = item.first, !names.isEmpty else { return nil }
            if isDerived(item, statement) {
                links.append(tables.reduce(names) { $0.union($1.names) })
            } else if names.isDisjoint(with: common) {
                tables.append((first, names))
            }
        }
        guard tables.count > 1, let conditions = conditions(after: last, before: end, in: statement, tables.count)
        else {
            return nil
        }
        links += conditions + tables.map(\.names)
        var reached = tables[0].names
        var isGrowing = true
        while isGrowing {
            isGrowing = false
            for group in links where !group.isDisjoint(with: reached) && !group.isSubset(of: reached) {
                reached.formUnion(group)
                isGrowing = true
            }
        }
        return tables.first { $0.names.isDisjoint(with: reached) }?.position
    }

    private static let joiners: Set<String> = [
        "from", "as", "only", "join", "inner", "left", "right", "full", "outer", "cross", "natural",
    ]

    /// The tables of one item by the names that conditions may use.
    private static func names(_ item: ArraySlice<Int>, _ statement: SQLStatement) -> Set<String> {
        Set(
            item.compactMap { index in
                guard let token = statement[index], token.isName else { return nil }
                if token.kind == .word, joiners.contains(token.text) { return nil }
                // Of `public.orders` conditions use the last part.
                return statement.isSign(".", at: index + 1) ? nil : token.text
            })
    }

    /// A function, or a query that looks at the tables before it: meant to stand beside them.
    private static func isDerived(_ item: ArraySlice<Int>, _ statement: SQLStatement) -> Bool {
        item.contains { index in
            guard let token = statement[index], token.isName else { return false }
            return token.is("lateral") || !joiners.contains(token.text) && statement.isSign("(", at: index + 1)
        }
    }

    private static let words: Set<String> = [
        "and", "or", "not", "in", "is", "null", "like", "ilike", "between", "true", "false", "exists", "any", "all",
        "as",
        "case", "when", "then", "else", "end", "interval", "date", "timestamp", "distinct", "from", "escape", "asc",
        "desc",
        "current_date", "current_timestamp",
    ]

    /// The tables that each condition names together; nil where a column without its table may connect some.
    private static func conditions(
        after start: Int, before end: Int, in statement: SQLStatement, _ count: Int
    ) -> [Set<String>]? {
        var groups: [Set<String>] = []
        var (tables, bare, narrowed): (Set<String>, Int, Int) = ([], 0, 0)
        /// False where a column without a table stands beside another column.
        func finish() -> Bool {
            defer { (tables, bare) = ([], 0) }
            groups.append(tables)
            narrowed += bare
            return bare == 0 || bare + tables.count == 1
        }
        for index in (start + 1)..<max(start + 1, end) where statement.tokens[index].clause == .condition {
            let token = statement.tokens[index]
            if ["and", "or", "where"].contains(statement.word(index)) {
                guard finish() else { return nil }
            } else if statement.word(index) == "select" {
                return nil
            } else if token.isName, !statement.isSign(".", at: index - 1) {
                if statement.isSign(".", at: index + 1) {
                    tables.insert(token.text)
                } else if !statement.isSign("(", at: index + 1),
                    token.kind == .quotedName || !words.contains(token.text)
                {
                    bare += 1
                }
            }
        }
        // With a condition for each table, each may give one row.
        return finish() && narrowed < count ? groups : nil
    }
}
