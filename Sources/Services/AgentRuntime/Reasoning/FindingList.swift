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
        var text = ""
        text.reserveCapacity(256 * (findings.count + otherRules.count))
        text += "## Findings\n"
        let entries = byCause
        for (place, entry) in entries.enumerated() {
            let finding = entry[0]
            text += "\n\(place + 1). "
            appendHead(of: finding, to: &text)
            appendLine(SafeMarkdown.code(finding.evidence), to: &text)
            if explained.insert(finding.description).inserted {
                appendLine(SafeMarkdown.text(finding.description), to: &text)
            }
            if let doubt = finding.doubt { appendLine("The model doubts this: \(SafeMarkdown.text(doubt))", to: &text) }
            if entry.count > 1 {
                let places = entry.dropFirst().map { SafeMarkdown.code($0.location.description) }
                appendLine("Also at \(places.joined(separator: ", ")).", to: &text)
            }
            let isLastOfRule = !entries[(place + 1)...].contains { $0[0].rule == finding.rule }
            if let more = repeats[finding.rule], isLastOfRule {
                appendLine("\(Grouped.many(more, "more finding")) of \(SafeMarkdown.code(finding.rule)).", to: &text)
            }
        }
        if omitted > 0 { text += "\n\nand \(Grouped.count(omitted)) more." }
        if !otherRules.isEmpty { text += " These are of other rules:\n" }
        for finding in otherRules {
            text += "\n- "
            appendHead(of: finding, to: &text)
        }
        return text
    }

    /// Findings that one change probably resolves, and that are rated alike, are one item. Minor ones stay apart.
    private var byCause: [[Finding]] {
        var entries: [[Finding]] = []
        for finding in findings {
            let entry = entries.firstIndex { entry in
                let first = entry[0]
                return finding.sharesCause(with: first) && finding.severity == first.severity
                    && finding.isReachable == first.isReachable && finding.doubt == first.doubt && first.severity < .low
            }
            if let entry { entries[entry].append(finding) } else { entries.append([finding]) }
        }
        return entries
    }

    /// Continues a list item after a hard line break.
    private func appendLine(_ line: String, to text: inout String) {
        text += "\\\n   "
        text += line
    }

    private func appendHead(of finding: Finding, to text: inout String) {
        text += "**\(finding.severity.rawValue)**"
        if finding.rule == Finding.modelRule {
            text += " · from the model"
        } else if finding.certainty == .possible {
            text += " · possible"
        }
        if !finding.isRelevant { text += " · \(finding.role.rawValue) file" }
        text += " · "
        text += SafeMarkdown.text(finding.title)
        if let weakness = finding.cwe { text += " (\(weakness))" }
        text += " — "
        text += SafeMarkdown.code(finding.location.description)
        text += origin(makers(finding))
    }

    private func origin(_ makers: [String]) -> String {
        guard !makers.isEmpty else { return "" }
        let shown = makers.prefix(Self.shownMakers).map { SafeMarkdown.text($0) }.joined(separator: ", ")
        let rest = makers.count - Self.shownMakers
        return " · found by \(shown)" + (rest > 0 ? " and \(Grouped.count(rest)) more" : "")
    }
}
