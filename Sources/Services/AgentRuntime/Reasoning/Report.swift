import AnalysisKit

/// The Markdown report of the synthesiser.
///
/// Everything that was read from sources passes through `SafeMarkdown`, so that a file name or a line of code can
/// neither break the page nor make a viewer fetch something.
struct Report {
    var subject: Subject
    var evidence: [Evidence]
    var findings: [Finding]
    var counts: [Severity: Int]
    /// The counts in words.
    var tally: String
    var coverage: ResultCoverage
    var recommendations: [String]
    var runs: [ToolRun]
    /// What the reader must know to judge the rest.
    var notes: [String]
    var earlier: [EarlierResult]
    /// How models took part in it.
    var models: String

    /// Rows of a table in the report.
    private static let shownRows = 15

    var markdown: String {
        let parts: [String] = [
            "# \(subject.agent) of \(subject.thing)", "**\(tally.capitalisedFirst).**",
            coverage.warning.map { SafeMarkdown.text($0) } ?? "", glance, findingsPart, recommendationsPart,
            coveragePart,
            evidence.flatMap(\.tables).map(table).joined(separator: "\n\n"), earlierPart, notesPart, origin,
        ]
        var text = ""
        text.reserveCapacity(parts.reduce(0) { $0 + $1.utf8.count + 2 })
        for part in parts where !part.isEmpty {
            if !text.isEmpty { text += "\n\n" }
            text += part
        }
        text += "\n"
        return text
    }

    private var glance: String {
        let lines = evidence.filter { !$0.headline.isEmpty }.map {
            "- **\(SafeMarkdown.text(String($0.tool.rawValue.map { $0 == "_" ? " " : $0 }).capitalisedFirst))**: "
                + SafeMarkdown.text($0.headline)
        }
        return lines.isEmpty ? "" : "## Overview\n\n" + lines.joined(separator: "\n")
    }

    /// A few findings of each rule, so that the most frequent does not hide the others.
    private var findingsPart: String {
        var taken: [String: Int] = [:]
        var shown: [Finding] = []
        shown.reserveCapacity(min(findings.count, Finding.headCount))
        var repeats: [String: Int] = [:]
        for finding in findings {
            if shown.count < Finding.headCount, taken[finding.rule, default: 0] < Finding.repeatsInHead {
                taken[finding.rule, default: 0] += 1
                shown.append(finding)
            } else {
                repeats[finding.rule, default: 0] += 1
            }
        }
        var seen = Set(taken.keys)
        let others = findings.filter { $0.isRelevant && $0.severity < .info && seen.insert($0.rule).inserted }
        return FindingList(
            findings: shown, omitted: counts.values.reduce(0, +) - shown.count, repeats: repeats,
            otherRules: Array(others.prefix(Self.shownRows))
        ).markdown
    }

    private var coveragePart: String {
        guard coverage.partial else { return "" }
        let skipped = coverage.skipped.map { group in
            let more = group.count > group.examples.count ? ", …" : ""
            return "- Skipped \(group.words): \(group.examples.map(SafeMarkdown.code).joined(separator: ", "))\(more)"
        }
        let checks = coverage.checksNotRun.map { "- Not checked: \(SafeMarkdown.text($0))" }
        return "## Coverage\n\n" + (skipped + checks).joined(separator: "\n")
    }

    private var recommendationsPart: String {
        guard !recommendations.isEmpty else { return "" }
        var text = ""
        text.reserveCapacity(recommendations.reduce(32) { $0 + $1.utf8.count + 8 })
        text += "## Recommendations\n"
        for (place, recommendation) in recommendations.enumerated() {
            text += "\n\(place + 1). "
            text += SafeMarkdown.text(recommendation)
        }
        return text
    }

    private func table(_ table: EvidenceTable) -> String {
        let header = "| " + table.columns.map { SafeMarkdown.text($0.name) }.joined(separator: " | ") + " |"
        let rule = "|" + table.columns.map { $0.isNumber ? "---:" : "---" }.joined(separator: "|") + "|"
        let rows = table.rows.prefix(Self.shownRows).map { row in
            "| " + row.map { SafeMarkdown.text($0) }.joined(separator: " | ") + " |"
        }
        let more = table.rows.count + table.omittedRows - rows.count
        let rest = more > 0 ? "\n\nand \(Grouped.count(more)) more." : ""
        return "## \(SafeMarkdown.text(table.title))\n\n" + ([header, rule] + rows).joined(separator: "\n") + rest
    }

    private var earlierPart: String {
        guard !earlier.isEmpty else { return "" }
        let lines = earlier.map { result in
            let agent = result.agent.isEmpty ? "" : " (\(SafeMarkdown.text(result.agent)))"
            return "- **\(SafeMarkdown.text(result.source))**\(agent): \(SafeMarkdown.text(result.summary))"
        }
        return "## Earlier results\n\n" + lines.joined(separator: "\n")
    }

    private var notesPart: String {
        guard !notes.isEmpty else { return "" }
        return "## Notes\n\n" + notes.map { "- \(SafeMarkdown.text($0))" }.joined(separator: "\n")
    }

    private var origin: String {
        let count = Grouped.many(runs.count { $0.ok }, "tool")
        return "_Composed from the evidence of \(count) by the built-in synthesiser, \(SafeMarkdown.text(models))._"
    }
}

extension String {
    /// With its first letter in capitals.
    public var capitalisedFirst: String { prefix(1).uppercased() + dropFirst() }
}
