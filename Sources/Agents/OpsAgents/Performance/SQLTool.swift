import AgentRuntime
import AnalysisKit

/// SQL that cannot be fast: in files of their own, and in the strings of programs.
struct SQLTool: RecordingTool {
    let name: ToolName = "sql"
    let summary = "Finds inefficient SQL patterns in SQL files and in string literals of programs."

    /// A file with its statements.
    private struct Script {
        var file: SourceFile
        var statements: [SQLStatement]
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var scripts: [Script] = []
        var schema = SQLSchema()
        for file in sources.files where file.bytes.count <= sources.limits.fileBytes {
            try sources.interrupt.check()
            let statements = Self.statements(in: file)
            guard !statements.isEmpty else { continue }
            scripts.append(Script(file: file, statements: statements))
            for statement in statements { schema.read(statement) }
        }
        var evidence = evidence(about: scripts.map(\.file), of: sources)
        guard !scripts.isEmpty else { return evidence }
        var findings: [Finding] = []
        for script in scripts {
            try sources.interrupt.check()
            for statement in script.statements {
                findings += Self.matches(statement, schema).map { rule, index in
                    script.file.finding(rule, at: statement.tokens[index].offset, limits: sources.limits)
                }
            }
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        let count = scripts.reduce(0) { $0 + $1.statements.count }
        evidence.metrics = [Metric("sql_statements", "SQL statements", Double(count))]
        evidence.headline =
            "\(Grouped.many(count, "SQL statement")) in \(Grouped.many(scripts.count, "file")), "
            + (findings.isEmpty ? "no inefficient patterns" : Grouped.many(findings.count, "inefficient pattern"))
        return evidence
    }

    private static func matches(_ statement: SQLStatement, _ schema: SQLSchema) -> [(Rule, Int)] {
        let function = schema.isKnown ? SQLFunctionRule.rule : SQLFunctionRule.unsureRule
        let found: [(Rule, [Int])] = [
            (SQLRules.selectStar, SQLRules.allColumns(statement)), (SQLRules.noWhere, SQLRules.wholeTable(statement)),
            (SQLRules.wildcard, SQLRules.leadingWildcards(statement, schema)),
            (SQLRules.offset, SQLRules.offsets(statement)), (SQLRules.randomOrder, SQLRules.randomOrders(statement)),
            (SQLCrossJoin.rule, SQLCrossJoin.matches(statement)),
            (function, SQLFunctionRule.matches(statement, schema)),
        ]
        return found.flatMap { rule, indices in indices.map { (rule, $0) } }
    }
}

// MARK: Where SQL stands

extension SQLTool {
    private static func statements(in file: SourceFile) -> [SQLStatement] {
        // Logs and plans have SQL in them, too; a script without a name of its own begins with it.
        if file.language == .sql || file.language == .text && readsAsScript(file.bytes) {
            return SQLStatement.statements(of: SQLToken.tokens(of: file.bytes, in: 0..<file.bytes.count))
        }
        return file.language.isProgramming && !file.isTest ? statements(inStringsOf: file) : []
    }

    private static func readsAsScript(_ bytes: [UInt8]) -> Bool {
        let head = SQLStatement.statements(of: SQLToken.tokens(of: bytes, in: 0..<min(bytes.count, 4_096)))
        return head.first.map { $0.isQuery(isInCapitals: true) } ?? false
    }

    private static let verbs = ["select", "insert", "update", "delete", "with"].map { Array($0.utf8) }

    private static func statements(inStringsOf file: SourceFile) -> [SQLStatement] {
        let code = file.tokens.filter { $0.kind != .comment }
        var found: [SQLStatement] = []
        for (position, token) in code.enumerated() where token.isString && token.end - token.start > 12 {
            let text = file.bytes[token.start..<token.end]
            // Behind a prefix such as `f` and the quotes.
            guard
                let quote = text.prefix(4).firstIndex(where: {
                    [Ascii.quote, Ascii.apostrophe, Ascii.backtick].contains($0)
                }),
                let start = text[quote...].firstIndex(where: Ascii.isLetter), beginsInOneCase(text[start...]),
                verbs.contains(where: { text[start...].prefix($0.count).map(Ascii.lowercased) == $0 })
            else { continue }
            let end = text.lastIndex { $0 != text[quote] } ?? start
            var statements = SQLStatement.statements(
                of: SQLToken.tokens(of: file.bytes, in: start..<max(start, end + 1)))
            let isInCapitals = text[start] != Ascii.lowercased(text[start])
            guard let first = statements.first, first.isQuery(isInCapitals: isInCapitals) else { continue }
            // What is joined to the end may be the condition.
            let next = position + 1 < code.count ? code[position + 1] : nil
            if let next, next.isString || [.plus, .dot, .percent, .plusEquals].contains(next.symbol) {
                statements[statements.count - 1].isWhole = false
            }
            found += statements
        }
        return found
    }

    /// `Select a colour from …` begins a sentence.
    private static func beginsInOneCase(_ text: ArraySlice<UInt8>) -> Bool {
        let word = text.prefix(while: Ascii.isLetter)
        return word.allSatisfy { $0 == Ascii.lowercased($0) } || word.allSatisfy { $0 != Ascii.lowercased($0) }
    }
}
