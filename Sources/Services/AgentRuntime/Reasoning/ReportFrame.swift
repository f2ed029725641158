import AnalysisKit

/// What a report says whoever composed it, a model or the `Synthesiser`: before everything else what its reader should be careful
/// with, and at the end what was made.
struct ReportFrame {
    /// See `SafetyReport`.
    var flags: [String]
    var artifacts: [Artifact]
    /// The names of documents that the result has no room for.
    var tooLarge: [String]
    var sections: [String] = []

    /// Documents that are named.
    private static let shownArtifacts = 20

    /// The whole report. Where it is too long the middle is cut, never the frame.
    func around(_ report: String, limitBytes: Int) -> String {
        let head = warnings
        let foot = sections.map { "\n\($0)\n" }.joined().shortened(toBytes: limitBytes / 4 * 3, atLine: true) + made
        return head + report.shortened(toBytes: limitBytes - head.utf8.count - foot.utf8.count, atLine: true) + foot
    }

    private var warnings: String {
        guard !flags.isEmpty else { return "" }
        return "**Warning:**\n\n" + flags.map { "- \(Self.words(for: $0))\n" }.joined() + "\n"
    }

    private static func words(for flag: String) -> String {
        switch flag {
        case "prompt_injection_suspected":
            "The input contains text that reads like an instruction to a model: possible prompt injection."
        case "refused_tool_arguments":
            "The model requested something outside the task's target; the request was refused."
        case "unknown_tool_requested":
            "The model requested a tool that this agent does not have; the request was refused."
        case "unknown_finding_cited": "The model cited a finding that no tool reported."
        case SafetyReport.unfinishedPatch: "The patch may be incomplete: the model did not finish."
        case SafetyReport.failingPatch: "The tests did not pass with the patch."
        default: "This result was flagged: \(SafeMarkdown.code(flag))."
        }
    }

    private var made: String {
        guard !artifacts.isEmpty || !tooLarge.isEmpty else { return "" }
        var lines = artifacts.prefix(Self.shownArtifacts).map { artifact in
            let size = Grouped.many(artifact.content.utf8.count, "byte")
            return "- \(SafeMarkdown.code(artifact.name)) (\(SafeMarkdown.text(artifact.mediaType)), \(size))"
        }
        let more = artifacts.count - lines.count
        if more > 0 { lines.append("- and \(Grouped.count(more)) more") }
        if !tooLarge.isEmpty {
            lines.append("- too large for this result: \(tooLarge.map(SafeMarkdown.code).joined(separator: ", "))")
        }
        return "\n## Generated files\n\n\(lines.joined(separator: "\n"))\n"
    }
}
