import AnalysisKit

/// What a reader looks for on the first page of a project: what it is, how to get it going, how to use it, and whether
/// they may.
struct FrontPage {
    /// A README in any form.
    static func isNamed(_ path: String) -> Bool {
        path.split(separator: "/").last?.lowercased().hasPrefix("readme") == true
    }

    let document: MarkdownDocument
    let text: String

    init(_ file: SourceFile, limits: Limits) {
        document = MarkdownDocument(Array(file.bytes.prefix(limits.code.markdownBytes)))
        text = String(decoding: file.bytes, as: UTF8.self).lowercased()
    }

    /// Words by which headings announce a part.
    private static let start = [
        "install", "setup", "set up", "set-up", "getting started", "get started", "quick start", "quickstart", "start",
        "build",
        "running", "run ", "requirement", "prerequisite", "download", "deploy", "development",
    ]
    private static let usage = [
        "usage", "use", "using", "example", "how to", "how it", "tutorial", "tour", "guide", "api", "reference",
        "documentation",
        "command", "feature", "demo", "configuration", "quick start", "quickstart", "getting started",
    ]

    /// Text stands before the first heading below the title.
    var hasIntroduction: Bool {
        guard let first = document.paragraphs.first else { return false }
        // A subtitle, or an opening section such as "Overview", belongs to the introduction.
        let sections = document.headings.dropFirst().filter { heading in
            let name = heading.text.lowercased()
            return (Self.start + Self.usage + ["licen", "contribut"]).contains { name.hasPrefix($0) }
        }
        return sections.first.map { first < $0.line } ?? true
    }

    var tellsHowToStart: Bool {
        hasHeading(Self.start) || document.codeBlocks.contains { CodeText.isShell($0) } || linksToManual
            || ["install", "nuget", "maven", "crates.io", "<dependency>"].contains(where: { text.contains($0) })
    }

    var showsUsage: Bool { hasHeading(Self.usage) || document.codeBlocks.count > 1 || linksToManual }

    private var linksToManual: Bool {
        !document.links.isEmpty && ["docs", "wiki", "documentation", "guide", "website"].contains { text.contains($0) }
    }

    var namesLicence: Bool { text.contains("licence") || text.contains("license") || text.contains("copyright") }

    private func hasHeading(_ words: [String]) -> Bool {
        document.headings.contains { heading in
            let name = heading.text.lowercased() + " "
            return words.contains { name.contains($0) }
        }
    }
}
