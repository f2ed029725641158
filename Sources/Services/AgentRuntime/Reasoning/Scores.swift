import AnalysisKit

/// How a result rates itself. Both figures are about the result, not about what it looks at.
///
/// - **quality** = coverage, the mean over the tools of what was examined of what was asked about
///   × the share of the tools that succeeded
///   × (0.8 + 0.2 · grounding, the share of findings that quote evidence at a line)
///   × 0.9 if the result is partial
///   × 0.7 if the model's output was rejected, or 0.9 if no configured model responded.
/// - **confidence** = coverage · the mean weight of the findings' certainty (measured 1, likely 0.85, possible 0.6);
///   without findings the weight is 0.85, for no rule set sees everything.
///
/// Tools with nothing to examine do not count for coverage. Both are rounded to thousandths.
struct Scores: Sendable, Hashable {
    static let rejectedOutputFactor = 0.7
    static let missingModelFactor = 0.9
    static let partialFactor = 0.9

    var quality: Double
    var confidence: Double

    init(evidence: [Evidence], runs: [ToolRun], isPartial: Bool = false) {
        let shares = evidence.map(\.coverage).filter { $0.seen > 0 }.map(\.share)
        let coverage = shares.isEmpty ? 0 : shares.reduce(0, +) / Double(shares.count)
        let succeeded = runs.isEmpty ? 0 : Double(runs.count { $0.ok }) / Double(runs.count)
        let findings = evidence.flatMap(\.findings)
        let grounded = findings.count { !$0.evidence.isEmpty && $0.location.line > 0 }
        let grounding = findings.isEmpty ? 1 : Double(grounded) / Double(findings.count)
        let weights = findings.map(\.certainty.weight)
        let certainty = weights.isEmpty ? Certainty.likely.weight : weights.reduce(0, +) / Double(weights.count)
        // A result about nothing is worth nothing, however well the tools ran.
        quality = Self.rounded(coverage * succeeded * (0.8 + 0.2 * grounding) * (isPartial ? Self.partialFactor : 1))
        confidence = Self.rounded(coverage * certainty)
    }

    static func rounded(_ value: Double) -> Double {
        (min(1, max(0, value)) * 1_000).rounded() / 1_000
    }
}
