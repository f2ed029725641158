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

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var evidence = sources.evidence(name)
        var cases: [(test: TestCase, view: CodeView)] = []
        var views: [CodeView] = []
        for file in sources.files where PublicSymbolFinder.covers(file.language) {
            try sources.interrupt.check()
            guard file.isTest || file.language == .rust else { continue }
            let view = CodeView(file)
            views.append(view)
            cases += TestFinder.tests(in: file, view).map { (test: $0, view: view) }
        }
        guard !cases.isEmpty else { return try withoutTests(evidence, sources) }
        let assertions = try Assertions(views, tests: cases.map(\.test.name), interrupt: sources.interrupt)
        var findings: [Finding] = []
        for (test, view) in cases {
            var rules: [Rule] = []
            if test.isSkipped { rules.append(Self.skipped) }
            if test.isFocused { rules.append(Self.focused) }
            if !test.isSkipped, !test.isGroup, !test.hasExpectation, !assertions.contains(in: test.body, of: view),
                !isSmokeTest(test, view)
            {
                rules.append(Self.empty)
            }
            for rule in rules {
                var finding = view.file.finding(rule, at: test.offset, limits: sources.limits)
                finding.title = "\(test.name.shortened(toBytes: 120)) \(rule.title)"
                findings.append(finding)
            }
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        describe(cases.filter { !$0.test.isGroup }, in: &evidence, sources.limits)
        return evidence
    }

    /// In Swift `try` says that the test fails where something throws.
    private func isSmokeTest(_ test: TestCase, _ view: CodeView) -> Bool {
        view.file.language == .swift && test.body.contains { view.symbol($0) == .try }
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
        if manifest == nil, !isPart { isPart = try TestMentions(around: sources).files > 0 }
        guard !isPart else {
            evidence.headline = "no tests in these sources"
            return evidence
        }
        var finding = (manifest ?? code).finding(Self.none, line: 1, limits: sources.limits)
        if manifest == nil { (finding.title, finding.certainty) = ("These sources have no tests", .likely) }
        finding.evidence = "no test among \(Grouped.many(sources.files.count, "file"))"
        evidence.setFindings([finding], limit: 1)
        evidence.headline = manifest == nil ? "these sources have no tests" : "the project has no tests"
        return evidence
    }

    private func describe(_ cases: [(test: TestCase, view: CodeView)], in evidence: inout Evidence, _ limits: Limits) {
        var rows: [[String]] = []
        for framework in TestCase.Framework.allCases {
            let own = cases.filter { $0.test.framework == framework }
            guard !own.isEmpty else { continue }
            let files = Set(own.map(\.view.file.path)).count
            rows.append([
                framework.rawValue, own[0].view.file.language.rawValue, Grouped.count(own.count), Grouped.count(files),
                Grouped.count(own.count { $0.test.isSkipped }),
            ])
        }
        evidence.metrics = [
            Metric("tests", "tests", Double(cases.count)),
            Metric("skipped_tests", "skipped tests", Double(cases.count { $0.test.isSkipped })),
        ]
        evidence.headline = "\(Grouped.many(cases.count, "test")) in \(rows.map { $0[0] }.joined(separator: ", "))"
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
