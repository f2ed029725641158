import AnalysisKit

/// What a rule of deployment protects.
public enum DeploymentConcern: String, Sendable, Hashable, CaseIterable {
    /// The marker of the rules that an agent for security runs, too.
    case security
    case reliability
    /// Size, speed and cost.
    case efficiency
}

/// A rule about how something is built, started or kept running.
struct DeploymentRule: Sendable {
    var rule: Rule
    var concern: DeploymentConcern

    /// - Parameters:
    ///   - description: what happens if nothing is done.
    ///   - fix: what to do.
    ///   - cwe: the number of the weakness in the Common Weakness Enumeration.
    init(
        _ id: String, _ concern: DeploymentConcern, _ severity: Severity, _ title: String, _ description: String,
        fix: String, cwe: Int? = nil, certainty: Certainty = .measured
    ) {
        rule = Rule(
            id: id, severity: severity, certainty: certainty, title: title, description: description, remediation: fix,
            cwe: cwe.map { "CWE-\($0)" })
        self.concern = concern
    }

    /// The same rule where it matters less, or more.
    func with(_ severity: Severity) -> DeploymentRule {
        var rule = self
        rule.rule.severity = severity
        return rule
    }
}

/// A place where a file breaks a rule.
struct Remark: Sendable {
    var rule: DeploymentRule
    var file: SourceFile
    /// From 1.
    var line: Int
    /// Shown instead of the line, which holds a credential: no other remark about that line may quote it either.
    var masked: String?
    /// The image that the remark is about, if it does not apply to the project's own images.
    var image: ImageReference?

    init(_ rule: DeploymentRule, _ file: SourceFile, line: Int, masked: String? = nil, image: ImageReference? = nil) {
        self.rule = rule
        self.file = file
        self.line = max(1, min(line, file.lineStarts.count))
        self.masked = masked
        self.image = image
    }

    struct Place: Hashable {
        var path: String
        var line: Int
    }

    var place: Place { Place(path: file.path, line: line) }

    func finding(evidence: String?, limits: Limits) -> Finding {
        let start = file.lineStarts.isEmpty ? 0 : Int(file.lineStarts[line - 1])
        var finding = file.finding(rule.rule, at: start, limits: limits)
        finding.location.line = line
        if let evidence { finding.evidence = evidence.shortened(toBytes: limits.evidenceTextBytes) }
        return finding
    }
}
