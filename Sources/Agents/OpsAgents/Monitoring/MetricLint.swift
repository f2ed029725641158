import AnalysisKit

/// Judges what an endpoint exposes.
struct MetricLint {
    let exposition: Exposition
    let text: MonitoredText

    /// Lesser findings of one rule beyond which one speaks for all.
    private static let severally = 10

    /// Blocks: for tool threads.
    func findings(_ interrupt: Interrupt) throws(AgentError) -> [Finding] {
        var findings = exposition.faults.map { fault in
            text.finding(
                fault.isFatal ? MetricRules.refused : MetricRules.disorder, line: fault.line, evidence: fault.reason)
        }
        for family in exposition.families {
            try interrupt.check()
            findings += names(family) + labels(family) + values(family) + histograms(family)
        }
        return condensed(findings + labelsOfAll())
    }

    func finding(_ rule: Rule, _ family: MetricFamily, line: Int? = nil, _ evidence: String) -> Finding {
        text.finding(rule, line: line ?? family.line, evidence: evidence)
    }

    /// Habits are the same in every metric: hundreds of times the same small finding would hide the others.
    private func condensed(_ findings: [Finding]) -> [Finding] {
        var counts: [String: Int] = [:]
        for finding in findings where finding.severity >= .low { counts[finding.rule, default: 0] += 1 }
        var seen: Set<String> = []
        return findings.compactMap { finding in
            guard let count = counts[finding.rule], count > Self.severally else { return finding }
            guard seen.insert(finding.rule).inserted else { return nil }
            return finding.folding(count - 1, at: [])
        }
    }
}
