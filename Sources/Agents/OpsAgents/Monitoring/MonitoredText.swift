import AnalysisKit

/// What this agent reads: an exposition, a rule file, a server's answer.
struct MonitoredText: Sendable {
    /// A path of the workspace, or an address without its query.
    var path: String
    var limits: Limits

    func finding(_ rule: Rule, line: Int = 1, evidence: String) -> Finding {
        Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: Location(path: path, line: line),
            evidence: SecretScanner.masked(evidence).shortened(toBytes: limits.evidenceTextBytes),
            remediation: rule.remediation, cwe: rule.cwe)
    }
}
