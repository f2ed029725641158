public import AgentRuntime
public import AnalysisKit

/// Constructs that are dangerous where they stand, by language, each with its weakness in the CWE list.
///
/// What stands in comments and strings does not count: the rules match tokens.
public struct DangerousCallsTool: SourceTool {
    public init() {}

    public let name: ToolName = "dangerous_calls"
    public let summary = "Finds calls and constructs that lead to known weaknesses, with their CWE ids."

    /// A note and not an unchecked part, because it holds for every run and must not make each result partial.
    private static let scopeNote =
        "The built-in rules have not checked for path traversal, open redirects, SSRF, CSRF, "
        + "XSS in templates and HTML files, template, NoSQL and XML injection, "
        + "access control, or input passed between functions."

    public func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var findings = FindingCollector(sources)
        var minor = 0
        var counts: [String: Int] = [:]
        let scope = ReviewScope(sources.tree)
        for file in sources.files where file.language.isProgramming {
            try sources.interrupt.check()
            let origins = ValueOrigins(CodeView(file))
            var matches =
                CallRules.matches(origins) + CommandRule.matches(origins) + QueryRule.matches(origins)
                + ShellRule.matches(in: origins.view)
            matches += MarkupRule.matches(origins, besides: matches)
            guard !matches.isEmpty else { continue }
            // Build scripts handle their developers' own input, but what they download comes from others.
            let (isShipped, isReviewed) = (scope.isShipped(file), scope.isReviewed(file))
            let tests = file.inlineTestsOffset ?? .max
            var seen: Set<String> = []
            for (var rule, offset) in matches where seen.insert("\(rule.id) \(offset)").inserted {
                counts[rule.title, default: 0] += 1
                let matters = (rule.cwe == "CWE-494" ? isReviewed : isShipped) && offset < tests
                if file.language == .unrecognised { rule.certainty = .possible }
                // Without a value that is known to come from outside, one review settles all places of a rule.
                let isUnproven = rule.certainty == .possible || ["CWE-78", "CWE-79"].contains(rule.cwe)
                let severity = matters && !file.hasWaiver(at: offset) ? rule.severity : .info
                let finding = { file.finding(rule, at: offset, limits: sources.limits) }
                if severity == .info || findings.isSuppressed(finding(), in: file) { minor += 1 }
                findings.add(severity, finding(), in: file, group: rule.severity == .low || isUnproven ? "" : file.path)
            }
        }
        var evidence = sources.evidence(name)
        if let file = sources.files.first(where: { $0.language == .unrecognised }) {
            evidence.notes.append(
                "The language of the code was not recognised, so only language-independent rules were "
                    + "applied. Set parameters.language.")
            evidence.coverage.seen += file.size
        }
        if let languages = sources.files.unsupportedLanguages({ $0 == .unrecognised || CallRules.covers($0) }) {
            evidence.uncheckedParts = ["dangerous calls other than SQL in \(languages)"]
        }
        findings.store(in: &evidence, info: "risky constructs that are deliberate, or in tests and build scripts")
        if sources.files.contains(where: \.language.isProgramming) { evidence.notes.append(Self.scopeNote) }
        evidence.metrics = [Metric("dangerous_calls", "dangerous constructs", Double(findings.count))]
        let common = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(3)
        let qualifier = minor > 0 ? " (\(Grouped.count(minor)) informational or suppressed)" : ""
        evidence.headline =
            counts.isEmpty
            ? "no known dangerous construct"
            : "\(Grouped.many(findings.count, "dangerous construct"))\(qualifier), most often: "
                + common.map { "\($0.key.lowercased()) (\($0.value))" }.joined(separator: ", ")
        return evidence
    }
}
