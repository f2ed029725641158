public import AnalysisKit

/// The Markdown report of several steps' work on one task. What they have read is shown as in their own reports (`Report`).
public struct CombinedReport: Sendable {
    /// In a plan's order; what several steps say alike stands once.
    public var statements: [StepStatement]
    /// The worst first.
    public var findings: [Finding]
    public var contradictions: [String]
    public var recommendations: [String]
    /// What the steps have brought, in a plan's order.
    private let results: [(step: String, result: AgentResult)]

    /// Notes that are shown; the steps' own reports have them all.
    private static let shownNotes = 20

    public init(
        statements: [StepStatement], findings: [Finding], contradictions: [String], recommendations: [String],
        results: [(step: String, result: AgentResult)]
    ) {
        self.statements = statements
        self.findings = findings
        self.contradictions = contradictions
        self.recommendations = recommendations
        self.results = results
    }

    public var markdown: String {
        let steps = statements.reduce(0) { $0 + $1.steps.count }
        let parts = [
            "# \(Grouped.many(steps, "step")) of one task",
            statements.map { "- **\(SafeMarkdown.text($0.speaker))**: \(SafeMarkdown.text($0.words))" }.joined(
                separator: "\n"),
            FindingList(findings: findings, omitted: omitted, makers: makers).markdown,
            section("Disagreements", contradictions),
            section("Recommendations", recommendations),
            notes,
        ]
        let frame = ReportFrame(
            flags: Self.once(results.flatMap(\.result.safety.flags)), artifacts: results.flatMap(\.result.artifacts),
            tooLarge: [])
        return frame.around(parts.filter { !$0.isEmpty }.joined(separator: "\n\n") + "\n", limitBytes: .max)
    }

    private func section(_ title: String, _ lines: [String]) -> String {
        guard !lines.isEmpty else { return "" }
        return "## \(title)\n\n"
            + lines.enumerated().map { "\($0 + 1). \(SafeMarkdown.text($1))" }.joined(separator: "\n")
    }

    /// Findings that are not in the list. What several steps have found is one.
    private var omitted: Int {
        let known = results.flatMap(\.result.findings).map { "\($0.rule) \($0.location)" }
        return Set(known).count + results.reduce(0) { $0 + $1.result.omittedFindings } - findings.count
    }

    private func makers(of finding: Finding) -> [String] {
        let place = "\(finding.location)"
        return results.filter { step in
            step.result.findings.contains { $0.rule == finding.rule && "\($0.location)" == place }
        }.map(\.step)
    }

    private var notes: String {
        let all = Self.once(results.flatMap(\.result.notes))
        guard !all.isEmpty else { return "" }
        var lines = all.prefix(Self.shownNotes).map { SafeMarkdown.text($0) }
        if all.count > lines.count { lines.append("and \(Grouped.count(all.count - lines.count)) more") }
        return "## Notes\n\n" + lines.map { "- \($0)" }.joined(separator: "\n")
    }

    private static func once(_ texts: [String]) -> [String] {
        var seen: Set<String> = []
        return texts.filter { seen.insert($0).inserted }
    }
}
