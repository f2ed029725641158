import AnalysisKit

/// What the tools of one run have found.
struct GatheredEvidence {
    var evidence: [Evidence] = []
    var runs: [ToolRun] = []
    /// The IDs of the findings that the baseline has.
    private(set) var baselineIDs: [String] = []

    mutating func add(_ outcome: ToolOutcome) {
        runs.append(outcome.run)
        if let found = outcome.evidence { evidence.append(found) }
    }

    /// A folded finding has the fingerprint of its first place, so it stays if it has gained repeats.
    mutating func hideBaseline(of input: AgentInput) {
        guard !input.baseline.isEmpty else { return }
        func isKnown(_ finding: Finding) -> Bool {
            let earlier = input.baselineTitles[finding.fingerprint] ?? finding.title
            return input.baseline.contains(finding.fingerprint)
                && Finding.repeats(in: finding.title) <= Finding.repeats(in: earlier)
        }
        for index in evidence.indices {
            baselineIDs += evidence[index].findings.filter(isKnown).map(\.id)
            evidence[index].findings.removeAll(where: isKnown)
        }
    }

    /// Adds the new findings of tools that a model has run again.
    mutating func add(_ reruns: [(tool: ToolName, findings: [Finding])]) {
        guard !reruns.isEmpty else { return }
        var known = Set(evidence.flatMap { $0.findings.map(\.id) + $0.suppressedIDs } + baselineIDs)
        for rerun in reruns {
            guard let index = evidence.firstIndex(where: { $0.tool == rerun.tool }) else { continue }
            evidence[index].findings += rerun.findings.filter { known.insert($0.id).inserted }
        }
    }

    /// - Parameter doubts: the model's reasons, by finding ID.
    mutating func mark(_ doubts: [String: String]) {
        for tool in evidence.indices where !doubts.isEmpty {
            for (index, finding) in evidence[tool].findings.enumerated() {
                evidence[tool].findings[index].doubt = doubts[finding.id]
            }
        }
    }
}
