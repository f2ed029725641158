import AnalysisKit

/// The findings of a report as a numbered list: what is wrong, how sure that is, where, what it was read from, and why
/// it matters.
struct FindingList {
    /// The worst first.
    var findings: [Finding]
    /// Findings beside those.
    var omitted: Int
    /// How many of those each rule has.
    var repeats: [String: Int] = [:]
    /// The first omitted finding of each rule that the list lacks.
    var otherRules: [Finding] = []
    /// Who has made a finding; empty where the reader knows.
    var makers: (Finding) -> [String] = { _ in [] }

    private static let shownMakers = 3

    var markdown: String {
        guard !findings.isEmpty else { return "" }
        // Once is enough for what a rule says each time.
        var explained: Set<String> = [""]
        let items = findings.enumerated().map { place, finding -> String in
            var lines = ["\(place + 1). \(head(finding))", SafeMarkdown.code(finding.evidence)]
            if explained.insert(finding.description).inserted { lines.append(SafeMarkdown.text(finding.description)) }
            if let doubt = finding.doubt { lines.append("The model doubts this: \(SafeMarkdown.text(doubt))") }
            if let more = repeats[finding.rule], !findings[(place + 1)...].contains(where: { $0.rule == finding.rule }) {
                lines.append("\(Grouped.many(more, "more finding")) of \(SafeMarkdown.code(finding.rule)).")
            }
            return lines.joined(separator: "\\\n   ")
        }
        let rest = omitted > 0 ? "\n\nand \(Grouped.count(omitted)) more." : ""
        let others = otherRules.isEmpty ? "" : " These are of other rules:\n" + otherRules.map { "\n- \(head($0))" }.joined()
        return "## Findings\n\n" + items.joined(separator: "\n") + rest + others
    }

    private func head(_ finding: Finding) -> String {
        let doubt = finding.rule == Finding.modelRule ? " · from the model" : finding.certainty == .possible ? " · possible" : ""
        let role = finding.isRelevant ? "" : " · \(finding.role.rawValue) file"
        let weakness = finding.cwe.map { " (\($0))" } ?? ""
        return "**\(finding.severity.rawValue)**\(doubt)\(role) · \(SafeMarkdown.text(finding.title))\(weakness) — "
            + SafeMarkdown.code("\(finding.location)") + origin(makers(finding))
    }

    private func origin(_ makers: [String]) -> String {
        guard !makers.isEmpty else { return "" }
        let shown = makers.prefix(Self.shownMakers).map { SafeMarkdown.text($0) }.joined(separator: ", ")
        let rest = makers.count - Self.shownMakers
        return " · found by \(shown)" + (rest > 0 ? " and \(Grouped.count(rest)) more" : "")
    }
}
