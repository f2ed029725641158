import AnalysisKit
import JSON

/// Composes a result from evidence alone: the last link of the provider chain, and the only one that cannot fail.
///
/// Deterministic: equal evidence gives equal text. It says of itself that no model was asked (`provider: "builtin"`).
struct Synthesiser: Sendable {
    static let provider = "builtin"
    static let model = "synthesiser"

    let declaration: AgentDeclaration
    let limits: Limits

    /// - Parameter models: how they took part, for the reader.
    func compose(
        input: AgentInput, evidence: [Evidence], runs: [ToolRun], inBaseline: Int = 0,
        models: String = "without a model"
    ) -> AgentResult {
        let findings = Finding.ranked(evidence.flatMap(\.findings))
        let omitted = evidence.reduce(0) { $0 + $1.omitted.values.reduce(0, +) }
        var counts = [Severity: Int](minimumCapacity: Severity.allCases.count)
        for severity in Severity.allCases { counts[severity] = 0 }
        for finding in findings { counts[finding.severity, default: 0] += 1 }
        for (severity, count) in evidence.flatMap(\.omitted) { counts[severity, default: 0] += count }
        let examined = evidence.contains { $0.coverage.examined > 0 }
        let coverage = ResultCoverage(evidence: evidence, runs: runs, notFetched: input.uncheckedParts)
        let scores = Scores(evidence: evidence, runs: runs, isPartial: coverage.partial)
        let suppressed = evidence.reduce(0) { $0 + $1.suppressedIDs.count }
        let tally = Tally.words(counts) + Tally.hidden(suppressed: suppressed, inBaseline: inBaseline)
        let subject = Subject(declaration: declaration, input: input)
        let recommendations = Recommendations.from(findings, limit: limits.recommendations)
        let failures = ToolFailure.among(runs)
        let remarks = input.notes + evidence.remarks
        let notes = remarks + failures.map(\.sentence)
        // The Coverage section of a partial result lists the skipped files already.
        let shownNotes = notes.filter { !(coverage.partial && $0.hasPrefix(Skipped.notePrefix)) }
        let report = Report(
            subject: subject, evidence: evidence, findings: findings, counts: counts, tally: tally, coverage: coverage,
            recommendations: recommendations, runs: runs, notes: shownNotes, earlier: input.earlier, models: models)
        return AgentResult(
            success: examined && runs.contains { $0.ok }, output: report.markdown,
            summary: examined
                ? Summary.text(subject, evidence: evidence, findings: findings, tally: tally)
                    .followed(by: coverage.warning, limitBytes: limits.summaryBytes)
                : Summary.ofNothing(
                    subject, notes: failures.map(\.message.sentence) + remarks,
                    sought: failures.isEmpty ? declaration.seeks : ""),
            findings: findings, omittedFindings: omitted, findingCounts: counts, recommendations: recommendations,
            notes: notes, artifacts: evidence.flatMap(\.artifacts),
            qualityScore: scores.quality, confidence: scores.confidence, durationSeconds: 0, provider: Self.provider,
            model: Self.model, tokens: TokenCount(), costMicroUSD: 0, tools: runs, attempts: [],
            safety: SafetyReport(), coverage: coverage, suppressedFindings: suppressed, baselineFindings: inBaseline)
    }
}

/// What a report is about, by name.
struct Subject {
    var agent: String
    /// The target or file name, in code marks.
    var thing: String

    init(declaration: AgentDeclaration, input: AgentInput) {
        agent = declaration.name
        let named = input.origin ?? input.target ?? input.parameters["filename"]?.stringValue
        thing = named.map(SafeMarkdown.code) ?? "the given input"
    }
}

/// Counts of findings in words.
enum Tally {
    /// `2 critical, 1 high and 14 lesser findings`; `no findings`.
    static func words(_ counts: [Severity: Int]) -> String {
        let grave = [Severity.critical, .high, .medium].compactMap { severity -> String? in
            guard let count = counts[severity], count > 0 else { return nil }
            return "\(Grouped.count(count)) \(severity.rawValue)"
        }
        let lesser = (counts[.low] ?? 0) + (counts[.info] ?? 0)
        if grave.isEmpty {
            return lesser == 0 ? "no findings" : Grouped.many(lesser, "minor finding")
        }
        guard lesser > 0 else {
            let total = counts.values.reduce(0, +)
            return grave.joined(separator: ", ") + (total == 1 ? " finding" : " findings")
        }
        return "\(grave.joined(separator: ", ")) and \(Grouped.many(lesser, "minor finding"))"
    }

    /// ` (2 suppressed, 5 in the baseline)`; empty where nothing is hidden.
    static func hidden(suppressed: Int, inBaseline: Int) -> String {
        let parts = [(suppressed, "suppressed"), (inBaseline, "in the baseline")].filter { $0.0 > 0 }
        return parts.isEmpty ? "" : " (\(parts.map { "\(Grouped.count($0)) \($1)" }.joined(separator: ", ")))"
    }
}

/// The one or two sentences of a result.
enum Summary {
    static func text(
        _ subject: Subject, evidence: [Evidence], findings: [Finding], tally: String
    ) -> String {
        let scope = evidence.first { !$0.headline.isEmpty }?.headline ?? "examined"
        var text = "\(subject.agent) of \(subject.thing): \(scope); \(tally)."
        if let worst = findings.first, worst.isRelevant, worst.severity < .low {
            text += " Most urgent: \(worst.title) at \(worst.location)."
        }
        return text
    }

    /// - Parameter sought: see `AgentDeclaration.seeks`; empty where there may be such things.
    static func ofNothing(_ subject: Subject, notes: [String], sought: String) -> String {
        let absence = sought.isEmpty ? [] : ["There is no \(sought)."]
        return (["Nothing could be examined in \(subject.thing)."] + absence + notes.prefix(2)).joined(separator: " ")
    }
}

/// What to do, made from the remediations of the findings: one recommendation a remedy, the gravest first.
enum Recommendations {
    static func from(_ findings: [Finding], limit: Int) -> [String] {
        struct Remedy {
            var text: String
            var worst: Severity
            var isRelevant: Bool
            var places: [Location] = []
        }
        var remedies: [Remedy] = []
        var positions: [String: Int] = [:]
        for finding in findings where !finding.remediation.isEmpty {
            let position = positions[finding.remediation] ?? remedies.count
            if position == remedies.count {
                positions[finding.remediation] = position
                remedies.append(
                    Remedy(text: finding.remediation, worst: finding.severity, isRelevant: finding.isRelevant))
            }
            remedies[position].places.append(finding.location)
        }
        // Findings come worst first, so a stable sort by severity and number keeps ties in that order.
        let sorted = remedies.enumerated().sorted { left, right in
            if left.element.isRelevant != right.element.isRelevant { return left.element.isRelevant }
            if left.element.worst != right.element.worst { return left.element.worst < right.element.worst }
            if left.element.places.count != right.element.places.count {
                return left.element.places.count > right.element.places.count
            }
            return left.offset < right.offset
        }
        return sorted.prefix(limit).map { _, remedy in
            let shown = remedy.places.prefix(3).map(\.description).joined(separator: ", ")
            let more = remedy.places.count > 3 ? " and \(Grouped.count(remedy.places.count - 3)) more" : ""
            return "\(remedy.text) (\(remedy.worst.rawValue): \(shown)\(more))"
        }
    }
}
