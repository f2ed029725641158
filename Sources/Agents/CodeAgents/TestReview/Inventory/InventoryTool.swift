import AgentRuntime
import AnalysisKit

/// Which tests there are, and which of them test nothing: skipped ones, and those that cannot fail.
struct InventoryTool: SourceTool {
    let name: ToolName = "test_inventory"
    let summary = "Counts the tests by language and framework; finds skipped tests, and tests without an assertion."

    private static let skipped = Rule(
        id: "test.skipped", severity: .low, certainty: .measured, title: "is always skipped",
        description: "It is counted as a test and protects nothing.",
        remediation: "Fix or remove skipped tests; use a condition for tests that depend on the machine.")
    private static let empty = Rule(
        id: "test.no-assertion", severity: .low, certainty: .likely, title: "asserts nothing",
        description:
            "It passes as long as nothing crashes, whatever the result: it has no assertion, or none that can fail.",
        remediation: "Assert the expected result in each test.")
    private static let focused = Rule(
        id: "test.focused", severity: .high, certainty: .measured, title: "keeps other tests from running",
        description: "The test is focused, so the other tests are silently skipped.",
        remediation: "Remove .only, fit and fdescribe before code is merged; a linter can forbid them.")
    private static let none = Rule(
        id: "test.none", severity: .medium, certainty: .measured, title: "The project has no tests",
        description: "Regressions cannot be detected.",
        remediation: "Begin with one test for the most used function; the generated drafts show the form.")

    private struct Tally {
        var language: Language
        var tests = 0
        var files = 0
        var skipped = 0
    }

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        if let languages = sources.files.unsupportedLanguages(PublicSymbolFinder.covers) {
            evidence.uncheckedParts = ["tests and untested functions in \(languages)"]
        }
        let frameworks = ScriptFrameworks(sources.files)
        var findings = FindingCollector(sources)
        var tallies: [TestCase.Framework: Tally] = [:]
        var assertions = Assertions()
        var suspects: [(finding: Finding, file: SourceFile, calls: [UInt64])] = []
        var macros: [String: Int] = [:]
        for file in sources.files where file.role != .vendored {
            try sources.interrupt.check()
            macros.merge(TestFinder.testMacros(in: file), uniquingKeysWith: min)
        }
        for file in sources.files where PublicSymbolFinder.covers(file.language) && file.role != .vendored {
            try sources.interrupt.check()
            // Rust keeps unit tests beside the code.
            guard file.isTestCode || file.language == .rust else { continue }
            let view = CodeView(file)
            let tests = TestFinder.tests(in: view, framework: frameworks.framework(of: file), macros: macros)
            if file.isTest || !tests.isEmpty { assertions.addHelpers(in: view, tests: tests) }
            if case let cases = tests.filter({ !$0.isGroup }), let framework = cases.first?.framework {
                for test in cases {
                    tallies[test.framework, default: Tally(language: file.language)].tests += 1
                    if test.isSkipped { tallies[test.framework]?.skipped += 1 }
                }
                tallies[framework]?.files += 1
            }
            for test in tests {
                func finding(_ rule: Rule) -> Finding {
                    var finding = file.finding(rule, at: test.offset, limits: sources.limits)
                    finding.title = "\(test.name.shortened(toBytes: 120)) \(rule.title)"
                    return finding
                }
                let intent = TestIntent(test: test, view: view)
                if test.isSkipped {
                    findings.add(
                        intent.isSkippedOnPurpose ? .info : .low, finding(Self.skipped), in: file, group: file.path)
                }
                if test.isFocused { findings.add(finding(Self.focused)) }
                guard !test.isSkipped, !test.isGroup, !test.hasExpectation,
                    suspects.count < sources.limits.findingsPerTool,
                    case .calls(let calls) = Assertions.summary(of: test.body, in: view)
                else { continue }
                var suspect = finding(Self.empty)
                if !intent.lacksIntendedAssertion { suspect.severity = .info }
                suspects.append((suspect, file, calls))
            }
        }
        guard !tallies.isEmpty else { return try withoutTests(evidence, sources) }
        assertions.resolve()
        for (finding, file, calls) in suspects where !assertions.isAsserting(calls) {
            findings.add(finding.severity, finding, in: file, group: file.path)
        }
        findings.store(in: &evidence, info: "smoke tests, and tests that are skipped on purpose")
        describe(tallies, in: &evidence, sources.limits)
        return evidence
    }

    private func withoutTests(_ evidence: Evidence, _ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = evidence
        let manifest = sources.tree.manifest
        guard
            let code = sources.files.first(where: {
                PublicSymbolFinder.covers($0.language) && $0.path != manifest?.path
            })
        else {
            evidence.coverage = Coverage(examined: 0, seen: 0)
            return evidence
        }
        // Tests of a part may stand elsewhere; a whole project must have its own.
        var isPart = manifest == nil && sources.tree.isFile
        if manifest == nil, !isPart { isPart = try !TestMentions.testsOutside(sources).isEmpty }
        guard !isPart else {
            evidence.headline = "no tests in these sources"
            return evidence
        }
        // Tests may be written in a language or a style that is not recognised.
        let testFiles = sources.files.count { $0.role == .test && $0.language.isProgramming }
        guard testFiles == 0 else {
            evidence.headline = "no test recognised in \(Grouped.many(testFiles, "test file"))"
            if evidence.uncheckedParts.isEmpty { evidence.uncheckedParts = ["tests of an unsupported framework"] }
            return evidence
        }
        var finding = (manifest ?? code).finding(Self.none, line: 1, limits: sources.limits)
        if manifest == nil { (finding.title, finding.certainty) = ("These sources have no tests", .likely) }
        finding.evidence = "no test among \(Grouped.many(sources.files.count, "file"))"
        evidence.setFindings([finding], limit: 1)
        evidence.headline = manifest == nil ? "these sources have no tests" : "the project has no tests"
        return evidence
    }

    private func describe(_ tallies: [TestCase.Framework: Tally], in evidence: inout Evidence, _ limits: Limits) {
        let rows = TestCase.Framework.allCases.compactMap { framework in
            tallies[framework].map { tally in
                [framework.rawValue, tally.language.rawValue]
                    + [tally.tests, tally.files, tally.skipped].map(Grouped.count)
            }
        }
        let tests = tallies.values.reduce(0) { $0 + $1.tests }
        evidence.metrics = [
            Metric("tests", "tests", Double(tests)),
            Metric("skipped_tests", "skipped tests", Double(tallies.values.reduce(0) { $0 + $1.skipped })),
        ]
        evidence.headline = "\(Grouped.many(tests, "test")) in \(rows.map { $0[0] }.joined(separator: ", "))"
        evidence.tables = [
            EvidenceTable(
                title: "Tests",
                columns: [
                    .init("Framework"), .init("Language"), .init("Tests", isNumber: true),
                    .init("Files", isNumber: true),
                    .init("Skipped", isNumber: true),
                ], rows: rows, limit: limits.tableRows)
        ]
    }
}
