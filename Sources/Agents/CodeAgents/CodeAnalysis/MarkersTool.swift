import AgentRuntime
import AnalysisKit

/// Notes that programmers leave for later: the words of `MarkersTool.marks` in comments, with what is said behind them.
struct MarkersTool: SourceTool {
    let name: ToolName = "markers"
    let summary = "Lists the notes for later that stand in comments."

    /// In the order in which they are looked for at one place.
    static let marks: [(word: String, severity: Severity)] = [
        ("TODO", .info), ("FIXME", .low), ("HACK", .low), ("XXX", .info), ("BUG", .low),
    ]

    /// The authors know of their own notes, so a large project is only reminded of those that admit a defect.
    private static let defects: [String] = [
        "secur", "unsafe", "inject", "crash", "panic", "leak", "deadlock", " race", "overflow", "corrupt", "data loss",
    ]

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var findings = FindingCollector(sources)
        let scope = ReviewScope(sources.tree)
        var counts: [String: Int] = [:]
        for file in sources.files {
            try sources.interrupt.check()
            let bytes = file.language.isProgramming ? file.bytes : []
            for token in file.tokens where token.kind == .comment {
                for (offset, mark) in Self.marks(in: bytes, range: token.start..<token.end) {
                    counts[mark.word, default: 0] += 1
                    let rule = Rule(
                        id: "marker.\(mark.word.lowercased())", severity: mark.severity, certainty: .measured,
                        title: "\(mark.word) in a comment", description: "The comment marks unfinished work.",
                        remediation: "Finish the work, or move it to the issue tracker.", cwe: "CWE-546")
                    let note = bytes[offset..<token.end].prefix(200).map(Ascii.lowercased)
                    let isDefect = Self.defects.contains { ByteSearch.contains($0, in: note) }
                    findings.add(
                        (isDefect || sources.isSmall) && scope.isShipped(file) ? rule.severity : .info,
                        file.finding(rule, at: offset, limits: sources.limits))
                }
            }
        }
        var evidence = sources.evidence(name)
        findings.store(in: &evidence, info: "TODO and similar comments")
        evidence.metrics = Self.marks.map {
            Metric("\($0.word.lowercased())_comments", "\($0.word) comments", Double(counts[$0.word] ?? 0))
        }
        let parts = Self.marks.compactMap { mark in counts[mark.word].map { "\(Grouped.count($0)) \(mark.word)" } }
        evidence.headline =
            parts.isEmpty ? "no TODO markers" : "TODO markers: \(parts.joined(separator: ", "))"
        return evidence
    }

    /// Each mark that stands alone as a word in capitals, once per line.
    private static func marks(in bytes: [UInt8], range: Range<Int>) -> [(Int, (word: String, severity: Severity))] {
        var found: [(Int, (word: String, severity: Severity))] = []
        var position = range.lowerBound
        while position < range.upperBound {
            guard bytes[position] &- 65 < 26, position == 0 || !Ascii.isName(bytes[position - 1]) else {
                position += 1
                continue
            }
            let mark = marks.first { mark in
                let end = position + mark.word.utf8.count
                return end <= range.upperBound && bytes[position..<end].elementsEqual(mark.word.utf8)
                    && (end == bytes.count || !Ascii.isName(bytes[end]))
            }
            if let mark {
                found.append((position, mark))
                while position < range.upperBound, bytes[position] != Ascii.newline { position += 1 }
            } else {
                position += 1
            }
        }
        return found
    }
}
