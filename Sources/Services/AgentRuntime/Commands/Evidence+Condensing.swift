import AnalysisKit

extension Evidence {
    private static let placesPerGroup = 5
    private static let smallInputFiles = 20
    private static let usesOfInjectedName = 10

    /// Reduces the findings of another linter to those worth reading.
    /// - Parameters:
    ///   - known: the findings of earlier tools. A weakness that they report on the same line is not repeated.
    ///   - includesInfo: the task's parameter. By default only a small input lists minor findings, and folds them.
    mutating func condense(known: [Finding], includesInfo: Bool?, inputFiles: Int) {
        headline = Grouped.many(findings.count, "result")
        let weaknesses = Dictionary(
            known.filter(\.isWeakness).map { ($0.location, $0.severity) }, uniquingKeysWith: min)
        findings.removeAll { finding in
            finding.isWeakness && weaknesses[finding.location].map { $0 <= finding.severity } == true
        }
        guard includesInfo != true else { return }
        // A name that is undefined in many places comes from outside the code, as `_` does with gettext.
        let undefined = Dictionary(grouping: findings.indices.filter { findings[$0].rule == "ruff.F821" }) {
            findings[$0].title
        }
        for index in undefined.values.filter({ $0.count >= Self.usesOfInjectedName }).joined() {
            findings[index].severity = .low
        }
        // Ruff and Semgrep ignore the comment with which a project has accepted the same result of Bandit.
        for index in findings.indices where findings[index].isWeakness && findings[index].isWaivedForBandit {
            findings[index].severity = .info
        }
        let listsMinor = includesInfo ?? (inputFiles <= Self.smallInputFiles)
        let listed = findings.filter { listsMinor || $0.isRelevant && $0.severity != .info }
        if listed.count < findings.count {
            notes.append(
                "Not listed without include_info: \(Grouped.many(findings.count - listed.count, "minor result")) of \(tool)."
            )
        }
        let groups = Dictionary(grouping: listed) { finding -> [String] in
            guard finding.severity > .high else { return [finding.id] }
            let isPerFile = finding.severity == .medium && finding.isRelevant
            return [finding.rule, finding.severity.rawValue, isPerFile ? finding.location.path : finding.role.rawValue]
        }
        findings = Finding.bySeverity(groups.values.map(Self.folded))
    }

    private static func folded(_ group: [Finding]) -> Finding {
        group[0].folding(group.count - 1, at: group.dropFirst().prefix(placesPerGroup).map(\.location.description))
    }
}

extension Finding {
    /// Ruff's rule `S202` is Bandit's `B202`. A comment without codes waives all rules.
    fileprivate var isWaivedForBandit: Bool {
        guard let comment = evidence.firstRange(of: "# nosec").map({ evidence[$0.upperBound...] }) else { return false }
        return !comment.contains(where: \.isNumber) || comment.contains("B" + rule.removingPrefix("ruff.S"))
    }

    /// The security rules of Ruff name no CWE.
    fileprivate var isWeakness: Bool { cwe != nil && !rule.hasPrefix("function.") || rule.hasPrefix("ruff.S") }
}
