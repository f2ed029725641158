import AnalysisKit
import TextEncoding

extension AgentResult {
    /// A successful result that is not composed from evidence, such as a worker's.
    /// - Parameter output: untrusted Markdown.
    public init(summary: String, output: String, provider: String) {
        self.init(
            success: true, output: SafeMarkdown.sanitised(output), summary: SafeMarkdown.sanitised(summary),
            findings: [],
            omittedFindings: 0, findingCounts: Dictionary(uniqueKeysWithValues: Severity.allCases.map { ($0, 0) }),
            recommendations: [], artifacts: [], qualityScore: 1, confidence: 1, durationSeconds: 0, provider: provider,
            model: "", tokens: TokenCount(), costMicroUSD: 0, tools: [], attempts: [], safety: SafetyReport())
    }

    /// The start of a text's first line, to stand for all of it.
    public static func summary(of text: String) -> String {
        String(text.trimmed.prefix(2_000).prefix { !$0.isNewline }).shortened(toBytes: 300)
    }
}
