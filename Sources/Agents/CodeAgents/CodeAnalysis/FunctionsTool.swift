import AgentRuntime
import AnalysisKit
import JSON

/// Functions with their length and cyclomatic complexity; the long and the tangled ones are findings.
struct FunctionsTool: SourceTool {
    let name: ToolName = "functions"
    let summary = "Measures the length and cyclomatic complexity of functions."

    private struct Measured {
        var path: String
        var metrics: FunctionMetrics
    }

    private struct Totals {
        var functions = 0
        var complexity = 0
        var lines = 0
        /// The ten most complex, in order.
        var worst: [Measured] = []

        mutating func add(_ functions: [FunctionMetrics], in path: String) {
            self.functions += functions.count
            complexity += functions.reduce(0) { $0 + $1.complexity }
            lines += functions.reduce(0) { $0 + $1.lines }
            let least = worst.count < 10 ? 0 : worst[9].metrics.complexity
            let candidates = functions.filter { $0.complexity >= least }.map { Measured(path: path, metrics: $0) }
            guard !candidates.isEmpty else { return }
            let ordered = (worst + candidates).sorted {
                ($1.metrics.complexity, $1.metrics.lines, $0.path, $0.metrics.firstLine)
                    < ($0.metrics.complexity, $0.metrics.lines, $1.path, $1.metrics.firstLine)
            }
            worst = Array(ordered.prefix(10))
        }
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        let scope = ReviewScope(sources.tree)
        var findings = FindingCollector(sources)
        let hasOwnLimit = ["max_complexity", "max_function_lines"].contains { sources.arguments[$0] != nil }
        var totals = Totals()
        var coverage = Coverage(examined: 0, seen: 0)
        for file in sources.files where file.language.isProgramming {
            try sources.interrupt.check()
            guard FunctionFinder.covers(file.language) else {
                // Only the files that `uncheckedParts` reports are a gap.
                if [file].unsupportedLanguages(FunctionFinder.covers) != nil { coverage.seen += file.size }
                continue
            }
            coverage.seen += file.size
            coverage.examined += file.size
            guard !file.isGenerated else { continue }
            let functions = FunctionFinder.functions(in: file)
            totals.add(functions, in: file.path)
            let tests: Int = file.inlineTestsOffset.map { file.line(at: $0) } ?? .max
            for index in functions.indices {
                for rule in rules(for: functions[index...], in: file, sources) {
                    let line = functions[index].firstLine
                    let severity = scope.isShipped(file) && line < tests ? rule.severity : .info
                    // The worst functions are listed one by one, as are all above a limit that the task sets.
                    findings.add(
                        severity, file.finding(rule, line: line, limits: sources.limits), in: file,
                        group: severity == .low && !hasOwnLimit ? "" : "\(file.path):\(line)")
                }
            }
        }
        var evidence = Evidence(tool: name, headline: "", coverage: coverage)
        if let languages = sources.files.unsupportedLanguages(FunctionFinder.covers) {
            evidence.uncheckedParts = ["function length and complexity in \(languages)"]
        }
        findings.store(in: &evidence, info: "functions below twice the limit, tests, build scripts and flat switches")
        describe(totals, in: &evidence)
        return evidence
    }

    /// - Parameter functions: the one to rate, then those that follow it in its file.
    private func rules(for functions: ArraySlice<FunctionMetrics>, in file: SourceFile, _ sources: Sources) -> [Rule] {
        guard let metrics = functions.first else { return [] }
        let givenComplexity = sources.arguments["max_complexity"]?.integerValue.map(Int.init)
        let givenLines = sources.arguments["max_function_lines"]?.integerValue.map(Int.init)
        let complexityLimit = max(1, givenComplexity ?? sources.limits.code.functionComplexity)
        let lineLimit = max(1, givenLines ?? sources.limits.code.functionLines)
        // A large project has many functions just above a limit that it did not choose.
        func severity(_ value: Int, over limit: Int, isGiven: Bool) -> Severity {
            let least = isGiven || sources.isSmall ? limit : 2 * limit
            return value > least + limit ? .medium : value > least ? .low : .info
        }
        var rules: [Rule] = []
        if metrics.complexity > complexityLimit {
            // A flat switch is easy to follow however many arms it has. A limit that the task sets is applied as it is.
            let arms = givenComplexity == nil ? max(0, metrics.cases - 1) : 0
            rules.append(
                Rule(
                    id: "function.complex",
                    severity: severity(
                        metrics.complexity - arms, over: complexityLimit, isGiven: givenComplexity != nil),
                    certainty: .measured, title: "\(metrics.name) has a complexity of \(metrics.complexity)",
                    description: "Cyclomatic complexity is 1 plus the number of decision points; the limit is "
                        + "\(complexityLimit). Code with this many paths is hard to test and to follow.",
                    remediation: "Split functions by decision: early returns, a table, or a function for each branch.",
                    cwe: "CWE-1121"))
        }
        if metrics.lines > lineLimit {
            // One finding is enough for a function, and one with few branches is a list of data or markup.
            let isMinor =
                rules.contains { $0.severity != .info } || (metrics.complexity - metrics.cases) * 20 < metrics.lines
            let lines = givenLines != nil ? metrics.lines : isMinor ? 0 : ownCodeLines(of: functions, in: file)
            rules.append(
                Rule(
                    id: "function.long", severity: severity(lines, over: lineLimit, isGiven: givenLines != nil),
                    certainty: .measured,
                    title: "\(metrics.name) is \(Grouped.count(metrics.lines)) lines long",
                    description:
                        "From line \(metrics.firstLine) to \(metrics.lastLine); \(lineLimit) lines is the limit.",
                    remediation: "Split long functions into named steps.", cwe: "CWE-1080"))
        }
        return rules
    }

    /// The lines on which code of the first function starts: without comments, docstrings and nested functions.
    private func ownCodeLines(of functions: ArraySlice<FunctionMetrics>, in file: SourceFile) -> Int {
        guard let outer = functions.first else { return 0 }
        let tokens = file.tokens[file.firstToken(from: Int(file.lineStarts[outer.firstLine - 1]))...]
        var lines = Set(
            tokens.lazy.filter { $0.kind != .comment }.map { file.line(at: $0.start) }.prefix { $0 <= outer.lastLine })
        for inner in functions.dropFirst().prefix(while: { $0.lastLine <= outer.lastLine }) {
            lines.subtract(inner.firstLine...inner.lastLine)
        }
        return lines.count
    }

    private func describe(_ totals: Totals, in evidence: inout Evidence) {
        guard let highest = totals.worst.first?.metrics.complexity else {
            evidence.headline = evidence.coverage.examined > 0 ? "no functions" : ""
            return
        }
        let mean = Double(totals.complexity) / Double(totals.functions)
        let meanLines = Double(totals.lines) / Double(totals.functions)
        evidence.metrics = [
            Metric("functions", "functions", Double(totals.functions)),
            Metric("mean_complexity", "mean complexity", (mean * 100).rounded() / 100),
            Metric("max_complexity", "highest complexity", Double(highest)),
            Metric(
                "mean_function_lines", "mean function length in lines", (meanLines * 10).rounded() / 10, unit: .lines),
        ]
        evidence.headline =
            "\(Grouped.many(totals.functions, "function")), mean complexity \(Grouped.tenths(mean)), "
            + "highest \(highest)"
        evidence.tables = [
            EvidenceTable(
                title: "Most complex functions",
                columns: [
                    .init("Function"), .init("Place"), .init("Lines", isNumber: true),
                    .init("Complexity", isNumber: true),
                ],
                rows: totals.worst.map {
                    [
                        $0.metrics.name, "\($0.path):\($0.metrics.firstLine)", Grouped.count($0.metrics.lines),
                        Grouped.count($0.metrics.complexity),
                    ]
                }, limit: 10)
        ]
    }
}
