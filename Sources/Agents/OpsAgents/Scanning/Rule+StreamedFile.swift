import AnalysisKit

extension Rule {
    /// A finding at a line of a streamed file.
    func finding(in path: String, line: Int, evidence: String, limits: Limits) -> Finding {
        Finding(
            id: "", rule: id, severity: severity, certainty: certainty, title: title, description: description,
            location: Location(path: path, line: line), evidence: evidence.shortened(toBytes: limits.evidenceTextBytes),
            remediation: remediation, cwe: cwe)
    }
}
