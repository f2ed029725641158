/// What is known of one vendor's wire format, as text: `== request: …` with the request that must go out, and `== answer`,
/// `== stream`, `== vectors` and `== error <status>` with what comes, `----`, and what it must be read as.
///
/// Requests are written anew with `AMAS_REWRITE=1`; what an answer means never is, so that a wrong reading cannot pass for
/// a right one.
struct ConformanceFile {
    struct Section {
        var title: String
        /// Before the `----`, or all there is.
        var given: [String]
        var expected: [String]
        /// In the file, for messages.
        var line: Int
    }

    private var preamble: [String]
    var sections: [Section] = []

    init(_ text: String) {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        let starts = lines.indices.filter { lines[$0].hasPrefix("== ") }
        preamble = Array(lines[..<(starts.first ?? lines.count)])
        for (start, end) in zip(starts, starts.dropFirst() + [lines.count]) {
            let content = lines[(start + 1)..<end]
            let separator = content.firstIndex(of: "----")
            sections.append(
                Section(
                    title: String(lines[start].dropFirst(3)),
                    given: Self.trimmed(content[..<(separator ?? end)], keepsEnd: separator != nil),
                    expected: Self.trimmed(content[(separator.map { $0 + 1 } ?? end)...], keepsEnd: false),
                    line: start + 1))
        }
    }

    private static func trimmed(_ lines: ArraySlice<String>, keepsEnd: Bool) -> [String] {
        var lines = lines
        while !keepsEnd, lines.last?.isEmpty == true { lines.removeLast() }
        return Array(lines)
    }

    var text: String {
        var lines = preamble
        for section in sections {
            lines += ["== \(section.title)"] + section.given
            if !section.expected.isEmpty { lines += ["----"] + section.expected }
            lines.append("")
        }
        return lines.joined(separator: "\n")
    }
}
