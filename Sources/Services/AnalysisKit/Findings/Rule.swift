/// What a rule says about every finding it makes.
public struct Rule: Sendable {
    public var id: String
    public var severity: Severity
    public var certainty: Certainty
    public var title: String
    public var description: String
    public var remediation: String
    public var cwe: String?
    /// For one match; see `Finding.isReachable`.
    public var isReachable = false

    public init(
        id: String, severity: Severity, certainty: Certainty, title: String, description: String, remediation: String,
        cwe: String? = nil
    ) {
        self.id = id
        self.severity = severity
        self.certainty = certainty
        self.title = title
        self.description = description
        self.remediation = remediation
        self.cwe = cwe
    }
}

extension SourceFile {
    /// A finding of `rule` at a byte of this file, with the line it was read from.
    public func finding(_ rule: Rule, at offset: Int, limits: Limits) -> Finding {
        var finding = Finding(
            id: "", rule: rule.id, severity: rule.severity, certainty: rule.certainty, title: rule.title,
            description: rule.description, location: Location(path: path, line: line(at: offset)),
            evidence: evidence(at: offset, limit: limits.evidenceTextBytes), remediation: rule.remediation,
            cwe: rule.cwe)
        finding.isReachable = rule.isReachable
        return finding
    }
}
