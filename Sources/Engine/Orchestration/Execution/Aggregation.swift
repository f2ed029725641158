import AgentRuntime
import AnalysisKit
import ClusterState
import FoundationEssentials
import SwiftProtobuf
import TextEncoding

/// How the results of several agents become one.
///
/// - success: completed steps / all steps.
/// - quality: the mean of the agents' quality scores (how much of what they were asked about they have examined, see `Scores`), each
///   weighted by 1 + the number of its findings, so that an agent that found evidence counts for more than one that found nothing;
///   times the success rate; times ½ + ½ agreement (`Contradictions`).
/// - contradictions: where agents judge the same thing differently.
/// - key findings: of all agents, the worst first, an identical one (rule and place) once.
/// - recommendations: of all agents, in the order of their steps, each once.
///
/// A step is called by its agent's name, or by its own where the agent has several. What several say alike is said once.
package enum Aggregation {
    static let keyFindings = 20
    static let recommendations = 20
    static let contradictions = 10
    static let summaryBytes = 4_000

    /// One finished step.
    struct Part: Sendable {
        /// Its id in the plan.
        var step: String
        var agent: String
        var outcome: StepOutcomeCode
        var result: AgentResult?
        /// Why it is not completed.
        var failure: Failure?
    }

    struct Whole: Codable {
        var summary: String
        /// The report, in Markdown.
        var output: String
        var agents: [String]
        var failedAgents: [String]
        var keyFindings: [Finding]
        var recommendations: [String]
        var contradictions: [String]
        var successRate: Double
        var qualityScore: Double

        enum CodingKeys: String, CodingKey {
            case summary, output, agents, recommendations, contradictions
            case failedAgents = "failed_agents"
            case keyFindings = "key_findings"
            case successRate = "success_rate"
            case qualityScore = "quality_score"
        }
    }

    /// - Parameter resultLimitBytes: of the whole's JSON; the least of the findings are left out where it would be larger.
    static func finish(_ parts: [Part], resultLimitBytes: UInt64 = .max) -> Finish {
        let good = parts.enumerated().filter { $0.element.outcome == .completed }
        // The report of a plan of one step is the step's.
        let whole = parts.count == 1 ? weigh(parts) : combine(parts)
        // A user must settle it, so the task fails even if other steps have completed.
        let unknown = parts.first { $0.outcome == .failed && $0.failure?.reasonCode == .outcomeUnknown }?.failure
        let hasFailed = good.isEmpty || unknown != nil
        return .with {
            $0.outcomeCode = hasFailed ? .failed : .completed
            $0.summary = whole.summary
            $0.successPpm = Ppm.of(whole.successRate)
            $0.qualityPpm = Ppm.of(whole.qualityScore)
            if hasFailed {
                $0.failure = .with {
                    let codes = parts.compactMap { $0.outcome == .failed ? $0.failure?.reasonCode : nil }
                    let decisive = [FailureReasonCode.diverged, .maxAttempts].first { codes.contains($0) }
                    let shared = [FailureReasonCode.rejected, .budget].first { Set(codes) == [$0] }
                    $0.reasonCode = unknown?.reasonCode ?? decisive ?? shared ?? .agentsFailed
                    $0.subject = unknown?.subject ?? ""
                    $0.message = reasons(parts).cut(toBytes: StepRunner.failureBytes)
                }
            } else if parts.count == 1 {
                $0.resultOfStep = 0
            } else if let bytes = encode(whole, of: parts, limitBytes: resultLimitBytes) {
                $0.result = Payload(bytes: bytes)
            }
        }
    }

    /// Nil if even the bare numbers are too large; then the steps' results are all there is.
    private static func encode(_ whole: Whole, of parts: [Part], limitBytes: UInt64) -> [UInt8]? {
        var whole = whole
        while let bytes = try? AgentJSON.encode(whole) {
            if UInt64(bytes.count) <= limitBytes { return bytes }
            guard !(whole.keyFindings.isEmpty && whole.recommendations.isEmpty) else { return nil }
            whole.keyFindings.removeLast((whole.keyFindings.count + 1) / 2)
            whole.recommendations.removeLast((whole.recommendations.count + 1) / 2)
            whole.output = report(whole, of: parts)
        }
        return nil
    }

    static func combine(_ parts: [Part]) -> Whole {
        var whole = weigh(parts)
        let results = parts.filter { $0.outcome == .completed }.compactMap(\.result)
        whole.keyFindings = rank(results.flatMap(\.findings))
        whole.recommendations = unique(results.flatMap(\.recommendations))
        whole.output = report(whole, of: parts)
        return whole
    }

    /// All but the report and what it lists.
    private static func weigh(_ parts: [Part]) -> Whole {
        let good = parts.filter { $0.outcome == .completed }
        let failed = parts.filter { $0.outcome != .completed }.map(\.agent)
        let successRate = parts.isEmpty ? 0 : Double(good.count) / Double(parts.count)
        let results = good.compactMap(\.result)
        let weights = results.map { 1 + Double($0.findings.count + $0.omittedFindings) }
        let weighted = zip(results, weights).reduce(0) { $0 + $1.0.qualityScore * $1.1 }
        let contradictions = Contradictions(
            good.compactMap { part in part.result.map { (part.agent, $0.findings) } })
        let quality =
            weights.isEmpty
            ? 0 : weighted / weights.reduce(0, +) * successRate * (0.5 + 0.5 * contradictions.agreement)
        let summaries = results.map { (step: "", words: $0.summary) }
        var summary = StepStatement.grouped(summaries).map(\.sentence).joined(separator: " ")
        if !failed.isEmpty { summary += (summary.isEmpty ? "" : " ") + "Failed: \(reasons(parts))." }
        if !contradictions.texts.isEmpty {
            summary += " They disagree about \(contradictions.texts.count) of what they found."
        }
        return Whole(
            summary: summary.cut(toBytes: summaryBytes), output: "", agents: good.map(\.agent), failedAgents: failed,
            keyFindings: [], recommendations: [],
            contradictions: Array(contradictions.texts.prefix(Self.contradictions)), successRate: successRate,
            qualityScore: quality)
    }

    private static func report(_ whole: Whole, of parts: [Part]) -> String {
        let said = zip(names(parts), parts).map { name, part in
            let words = part.result?.summary ?? part.failure.map { "failed: \($0.message)" } ?? "did not run"
            return (step: name, words: words)
        }
        return CombinedReport(
            statements: StepStatement.grouped(said), findings: whole.keyFindings,
            contradictions: whole.contradictions, recommendations: whole.recommendations,
            results: zip(names(parts), parts).compactMap { name, part in part.result.map { (step: name, result: $0) } }
        ).markdown
    }

    private static func names(_ parts: [Part]) -> [String] {
        let counts = Dictionary(parts.map { ($0.agent, 1) }, uniquingKeysWith: +)
        return parts.map { counts[$0.agent] == 1 ? $0.agent : $0.step }
    }

    /// What went wrong, by step; a plan of one step need not be told whose fault it was.
    private static func reasons(_ parts: [Part]) -> String {
        let said = zip(names(parts), parts).filter { $0.1.outcome == .failed }.map { name, part in
            (step: name, words: part.failure?.message ?? "no reason given")
        }
        return StepStatement.grouped(said).map { parts.count == 1 ? $0.words : "\($0.speaker): \($0.words)" }
            .joined(separator: "; ")
    }

    private static func rank(_ findings: [Finding]) -> [Finding] {
        var seen: Set<String> = []
        let distinct = findings.filter { seen.insert("\($0.rule) \($0.location)").inserted }
        // Sorting by place as well keeps equal severities in the order in which the agents gave them.
        let ranked = distinct.enumerated().sorted { left, right in
            left.element.severity == right.element.severity
                ? left.offset < right.offset : left.element.severity < right.element.severity
        }
        let sorted = ranked.map(\.element)
        return Array((sorted.filter(\.isRelevant) + sorted.filter { !$0.isRelevant }).prefix(keyFindings))
    }

    private static func unique(_ lines: [String]) -> [String] {
        var seen: Set<String> = []
        return Array(lines.filter { seen.insert($0.lowercased()).inserted }.prefix(recommendations))
    }
}
