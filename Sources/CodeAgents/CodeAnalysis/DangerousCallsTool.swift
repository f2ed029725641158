public import AgentRuntime
public import AnalysisKit

/// Constructs that are dangerous where they stand, by language, each with its weakness in the CWE list.
///
/// What stands in comments and strings does not count: the rules match tokens.
public struct DangerousCallsTool: SourceTool {
    public init() {}

    public let name: ToolName = "dangerous_calls"
    public let summary = "Finds calls and constructs that lead to known weaknesses, with their CWE ids."

    public func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var findings: [Finding] = []
        var counts: [String: Int] = [:]
        for file in sources.files where file.language.isProgramming {
            try sources.interrupt.check()
            let view = CodeView(file)
            let matches =
                CallRules.matches(in: view) + CommandRule.matches(in: view) + QueryRule.matches(in: view)
                + ShellRule.matches(in: view)
            var seen: Set<String> = []
            for (rule, offset) in matches where seen.insert("\(rule.id) \(offset)").inserted {
                counts[rule.title, default: 0] += 1
                var finding = file.finding(rule, at: offset, limits: sources.limits)
                if file.language == .unrecognised { finding.certainty = .possible }
                findings.append(finding)
            }
        }
        var evidence = sources.evidence(name)
        if let file = sources.files.first(where: { $0.language == .unrecognised }) {
            evidence.notes = [
                "The language of the code was not recognised, so only language-independent rules were "
                    + "applied. Set parameters.language."
            ]
            evidence.coverage.seen += file.bytes.count
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.metrics = [Metric("dangerous_calls", "dangerous constructs", Double(findings.count))]
        let common = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(3)
        evidence.headline =
            findings.isEmpty
            ? "no known dangerous construct"
            : "\(Grouped.many(findings.count, "dangerous construct")), most often: "
                + common.map { "\($0.key.lowercased()) (\($0.value))" }.joined(separator: ", ")
        return evidence
    }
}
